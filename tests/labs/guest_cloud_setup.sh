#!/bin/sh
# Finishes the file system of a rented host: guest_cloud_disk.py runs this in it.
set -eu
rm -f /etc/ssh/ssh_host_* /etc/apt/sources.list.d/*
: >/etc/machine-id # without this file, the first boot would enable all services
ln -sf ../run/systemd/resolve/stub-resolv.conf /etc/resolv.conf
depmod "$(ls /usr/lib/modules)"
# The services of the roles stay off until a run starts them.
cd /etc/systemd/system
rm -f syslog.service
find multi-user.target.wants -type l ! -name ssh.service ! -name 'systemd-*' -delete
# The kernel has no nf_tables for IPv4, which Docker needs with the newer iptables.
update-alternatives --quiet --set iptables /usr/sbin/iptables-legacy
update-alternatives --quiet --set ip6tables /usr/sbin/ip6tables-legacy
# The rest saves minutes in a guest. These profiles restrict nothing, and are for programs that a node does not have.
grep --files-with-matches --directories=skip 'flags=(unconfined)' /etc/apparmor.d/* | grep -v /runc | xargs rm
# Each new unit makes systemd run all its generators. Those of cloud-init and netplan stay.
mkdir -p /etc/systemd/system-generators
for generator in /lib/systemd/system-generators/systemd-*; do ln -s /dev/null "/etc/systemd/system-generators/${generator##*/}"; done
ln -s /dev/null getty@.service
touch /etc/.updated /var/.updated
