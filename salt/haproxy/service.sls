{%- set haproxy = pillar.settings.haproxy %}

# It has none of our routes, and the router would wait for our sockets until the roll.
stop the haproxy of the package:
  units.not_packaged:
    - name: haproxy

write the haproxy unit:
  file.managed:
    - name: /etc/systemd/system/haproxy.service
    - source: salt://haproxy/files/haproxy.service
    - template: jinja
    - context: {{ {'haproxy': haproxy} | json }}

install what restarts haproxy without a failed request:
  file.managed:
    - name: /usr/lib/utopia/restart/haproxy
    - source: salt://haproxy/files/restart
    - makedirs: True
    - mode: '0755'

mark haproxy for a restart when it runs with old files:
  restart.marked:
    - name: haproxy
    - files:
      - /etc/systemd/system/haproxy.service
      - /run/utopia-access-log  # HAProxy reads this key only at a start
      - /etc/haproxy/start.cfg
      - /var/lib/dpkg/info/haproxy.list

start haproxy:
  units.running:
    - name: haproxy
    - require:
      - pkg: install haproxy
      - file: write the haproxy unit
      - file: give haproxy its certificate
      - file: write the first configuration of haproxy

reload haproxy when its certificate is new:
  restart.reloaded:
    - name: haproxy
    - files:
      - {{ haproxy.certificates }}/edge.pem
      - /etc/utopia/ca.crt
    - require:
      - units: start haproxy

wait until haproxy is ready:
  readiness.wait:
    - name: haproxy
    - require:
      - units: start haproxy

report whether haproxy waits for a restart:
  restart.pending:
    - name: haproxy
