"""Find the files that the platform has written on a host. No list of them exists, so a new file counts at once."""

from __future__ import annotations

import re
from collections.abc import Callable

Shell = Callable[[str], str]  # runs a script as root on the host, and returns its output

_SKIPPED = "/dev /proc /run /sys /tmp /var/tmp /var/log /var/lib/docker /var/lib/containerd /var/lib/dpkg"
_PRUNE = " -o ".join([*(f"-path {folder}" for folder in _SKIPPED.split()), "-name __pycache__"])
_FOUND = rf"find / \( {_PRUNE} \) -prune -o \( -type f -o -type l \) -printf '%p\t%l\n'"
_PACKAGED = r"find /var/lib/dpkg/info -name '*.list' ! -name 'utopia-*' -exec cat {} +"
_REPLACED = "grep -rlsi 'managed by Salt' /etc || true"
# What Debian's installer and the scripts of its packages create, and what makes a container a machine.
_OF_THE_MACHINE = re.compile(
    r"""/\.dockerenv | /(root|home)/.* | /usr/local/sbin/boot-machine | /usr/share/.* | /var/(www|spool|backups)/.*
    | /etc/(?!newrelic)[^/]+ | /etc/docker/key\.json | /etc/chrony/chrony\.(conf|keys) | /etc/security/opasswd
    | /etc/(\.java|apparmor\.d|dpkg|fonts|pam\.d|python3|ssh|ssl|systemd/system/ssh\.service\.d)/.*
    | /etc/(apt|sysctl\.d)/(?!.*(utopia|newrelic)).*
    | /var/cache/(apt|debconf|ldconfig)/.* | /var/lib/(apt|chrony|dbus|haproxy|pam|python|sudo|systemd|ucf)/.*
    | /var/lib/shells\.state""",
    re.VERBOSE,
)


def unpackaged(shell: Shell) -> dict[str, str]:
    """Return the files and links that no package of Debian contains: path -> target of a link, or "".

    Logs, temporary files, bytecode, and the stores of Docker and dpkg are left out.
    """
    packaged = {re.sub(r"^/(s?bin|lib|lib64)/", r"/usr/\1/", path) for path in shell(_PACKAGED).splitlines()}
    found = (line.partition("\t") for line in shell(_FOUND).splitlines())
    return {path: target for path, _, target in found if path not in packaged}


def ours(shell: Shell) -> dict[str, str]:
    """Return our files and links in the same form, with our services' data, and packaged files that we replaced."""
    found = {path: target for path, target in unpackaged(shell).items() if not _OF_THE_MACHINE.fullmatch(path)}
    files = {path for path, target in found.items() if not target}
    files |= {path for path in shell(_REPLACED).splitlines() if path != "/etc/hosts"}
    links = {
        path: target
        for path, target in found.items()
        if target and (target in files or path.startswith(("/opt/", "/srv/")))
    }
    return dict.fromkeys(sorted(files), "") | links
