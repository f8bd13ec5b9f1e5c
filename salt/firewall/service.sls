write the unit that filters packets from boot on:
  file.managed:
    - name: /etc/systemd/system/utopia-firewall.service
    - source: salt://firewall/files/utopia-firewall.service

let systemd know the unit that filters packets:
  units.reread:
    - name: firewall
    - units: [utopia-firewall.service]

filter packets from boot on:
  units.running:
    - name: utopia-firewall
    - require:
      - units: let systemd know the unit that filters packets
      - file: install what puts the rules in force and takes them back

# Phase `firewall` does it: only a new SSH connection proves that they shut nobody out.
tell whether the rules are in force:
  packet_filter.in_force:
    - name: packet filter
    - require:
      - file: write the rules of the packet filter
