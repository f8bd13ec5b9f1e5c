#!/bin/sh
# Installs packages before the states ask for them: one run of apt instead of one for each state.
#   preinstall.sh PACKAGE...   Those that Debian does not have are left to the states.
set -eu
files=/run/utopia-bake/salt/base/files

# What the states of `base` write before their first package.
install -D -m 0644 "$files/utopia.preset" /etc/systemd/system-preset/10-utopia.preset

# Without systemd, a package would start its daemon by its init script: in the host's network, with data in the image.
printf '#!/bin/sh\nexit 101\n' >/usr/sbin/policy-rc.d
chmod 0755 /usr/sbin/policy-rc.d

echo "step: installing the packages of the roles"
apt-cache pkgnames | grep --fixed-strings --line-regexp "$(printf '%s\n' "$@")" |
    xargs apt-get --quiet --quiet --yes --no-install-recommends --no-upgrade install
install -D -m 0755 "$files/policy-rc.d" /usr/sbin/policy-rc.d
