# Docker writes the hosts file of a container at each start. So restore ours at boot.

write the unit that restores the hosts file:
  file.managed:
    - name: /etc/systemd/system/utopia-hosts.service
    - source: salt://base/files/utopia-hosts.service

restore the hosts file at boot:
  file.symlink:
    - name: /etc/systemd/system/sysinit.target.wants/utopia-hosts.service
    - target: /etc/systemd/system/utopia-hosts.service
