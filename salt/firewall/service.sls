note that the packet filter is new:
  packet_filter.noted_if_new:
    - name: /var/lib/utopia/firewall/new

write the unit that shuts ports until the filter has its rules:
  file.managed:
    - name: /etc/systemd/system/utopia-firewall-shut.service
    - source: salt://firewall/files/utopia-firewall-shut.service
    - template: jinja

shut ports at each boot:
  file.symlink:
    - name: /etc/systemd/system/sysinit.target.wants/utopia-firewall-shut.service
    - target: /etc/systemd/system/utopia-firewall-shut.service
    - makedirs: True
    - force: True
    - require:
      - packet_filter: note that the packet filter is new

write the unit that filters packets from boot on:
  file.managed:
    - name: /etc/systemd/system/utopia-firewall.service
    - source: salt://firewall/files/utopia-firewall.service

let systemd know the unit that filters packets:
  units.reread:
    - name: firewall
    - units: [utopia-firewall.service, utopia-firewall-shut.service]

filter packets from boot on:
  units.running:
    - name: utopia-firewall
    - require:
      - units: let systemd know the unit that filters packets
      - packet_filter: note that the packet filter is new
      - file: write the rules of the packet filter
      - file: install what puts the rules in force and takes them back

# Phase `firewall` does it: only a new SSH connection proves that they shut nobody out.
tell whether the rules are in force:
  packet_filter.in_force:
    - name: packet filter
    - require:
      - file: write the rules of the packet filter
