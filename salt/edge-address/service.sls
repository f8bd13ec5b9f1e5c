{%- for unit in ['edge-address', 'edge-address-watch'] %}

write the {{ unit }} unit:
  file.managed:
    - name: /etc/systemd/system/{{ unit }}.service
    - source: salt://edge-address/files/{{ unit }}.service
    - template: jinja
{%- endfor %}

let haproxy hand the address over before it stops:
  file.managed:
    - name: /etc/systemd/system/haproxy.service.d/edge-address.conf
    - source: salt://edge-address/files/hand-over.conf
    - makedirs: True

read the units of edge-address again:
  units.reread:
    - name: edge-address
    - units: [edge-address.service, edge-address-watch.service, haproxy.service]

mark edge-address for a restart when it runs with old files:
  restart.marked:
    - name: edge-address
    - files:
      - /etc/systemd/system/edge-address.service
      - /etc/systemd/system/edge-address-watch.service
      - /usr/lib/utopia/edge-address
      - /var/lib/dpkg/info/keepalived.list

start edge-address:
  units.running:
    - name: edge-address
    - require:
      - pkg: install keepalived
      - file: give edge-address its keepalived.conf
      - file: give edge-address its config.json
      - units: read the units of edge-address again

# A reload leaves the address where it is.
reload edge-address when the edges or the address change:
  restart.reloaded:
    - name: edge-address
    - files: [/etc/edge-address/keepalived.conf, /etc/edge-address/config.json]
    - require:
      - units: start edge-address

wait until edge-address is ready:
  readiness.wait:
    - name: edge-address
    - require:
      - units: start edge-address

report whether edge-address waits for a restart:
  restart.pending:
    - name: edge-address
