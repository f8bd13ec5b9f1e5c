stop filtering packets:
  service.dead:
    - name: utopia-firewall
    - enable: False

forget the rules of the packet filter:
  file.absent:
    - names:
      - /etc/systemd/system/sysinit.target.wants/utopia-firewall-shut.service
      - /etc/systemd/system/utopia-firewall-shut.service
      - /etc/utopia/firewall.nft
      - /etc/systemd/system/utopia-firewall.service
      - /usr/lib/utopia/firewall
      - /var/lib/utopia/firewall
    - require:
      - service: stop filtering packets
