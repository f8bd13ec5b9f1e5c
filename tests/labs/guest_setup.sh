#!/bin/sh
# Turns a container of the machine image into the file system of a guest: guest_disk.py runs this in it.
# Without the mounts of the container, the file system is at /mnt.
set -eu
inputs=$(dirname "$0")
install -d --mode=0700 /root/.ssh
install --mode=0600 "$inputs/key.pub" /root/.ssh/authorized_keys
mkdir -p /usr/lib/modules
cp -r "$inputs"/modules/* /usr/lib/modules/
depmod "$(ls "$inputs/modules")"
# The kernel has no nf_tables for inet, which Docker needs with the newer iptables.
update-alternatives --quiet --set iptables /usr/sbin/iptables-legacy
update-alternatives --quiet --set ip6tables /usr/sbin/ip6tables-legacy
echo '127.0.0.1 localhost' >/mnt/etc/hosts
rm -f /mnt/.dockerenv # systemd would take the guest for a container
# Of the host's profiles, only that of a program on the nodes: compiling all takes a minute in a guest.
dpkg --install "$inputs/apparmor.deb"
find /etc/apparmor.d -maxdepth 1 -type f ! -name usr.sbin.chronyd -delete
# No time server answers here. The clock is right: it is that of the real host.
mkdir -p /etc/chrony/conf.d
echo 'local stratum 10' >/etc/chrony/conf.d/guest.conf
# Each new unit makes systemd run all its generators, which takes 5 s of CPU time in a guest. It needs none of them.
mkdir -p /etc/systemd/system-generators
for generator in /lib/systemd/system-generators/*; do ln -s /dev/null "/etc/systemd/system-generators/${generator##*/}"; done
# The first boot has nothing to update.
touch /etc/.updated /var/.updated
# Linux 6.1 shows the time of the real host's files in whole seconds, so this waits until a second begins.
cat >/usr/local/sbin/real-clock <<'END'
import time
from pathlib import Path


def second():
    file = Path("/run/real/clock")
    file.unlink(missing_ok=True)
    file.touch()
    return int(file.stat().st_mtime)


last = second()
while (now := second()) == last:
    pass
time.clock_settime(time.CLOCK_REALTIME, now)
END
# The kernel's command line has name=NAME and ip=ADDRESS::GATEWAY:NETMASK::CARD:off.
cat >/usr/local/sbin/guest-start <<'END'
#!/bin/sh
set -eu
IFS=: read -r address _ gateway _ _ card _ <<IP
$(sed 's/.* ip=//; s/ .*//' /proc/cmdline)
IP
name=$(sed 's/.* name=//; s/ .*//' /proc/cmdline)
echo "$name" >/etc/hostname
echo "$name" >/proc/sys/kernel/hostname
ip link set lo up
ip link set "$card" up
ip address add "$address/24" broadcast + dev "$card"
ip route add default via "$gateway"
mkdir -p /run/real
mount -t hostfs none /run/real
python3 /usr/local/sbin/real-clock
END
chmod +x /usr/local/sbin/guest-start
cat >/etc/systemd/system/guest-start.service <<'END'
[Unit]
Description=Network and clock of this guest
DefaultDependencies=no
After=local-fs.target
Before=ssh.service sysinit.target
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=/usr/local/sbin/guest-start
END
mkdir -p /etc/systemd/system/sysinit.target.wants
ln -s ../guest-start.service /etc/systemd/system/sysinit.target.wants/guest-start.service
