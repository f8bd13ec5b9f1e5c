include:
  - utopia-console.login

write the utopia-console unit:
  file.managed:
    - name: /etc/systemd/system/utopia-console.service
    - source: salt://utopia-console/files/utopia-console.service
    - template: jinja

mark utopia-console for a restart when it runs with old files:
  restart.marked:
    - name: utopia-console
    - files:
      - /etc/systemd/system/utopia-console.service
      - /etc/utopia-console/config.json
      - /etc/utopia-console/operator-password
      - /etc/utopia-console/node.crt
      - /etc/utopia/ca.crt
{%- for file in pillar.console.logins %}
      - /etc/utopia-console/{{ file }}-login
{%- endfor %}
{%- if pillar.settings['utopia-console'].login %}
      - /etc/utopia-console/client-secret
{%- endif %}
      - /opt/utopia/services/part-utopia-console
      - /opt/utopia/services/python/.stamp

start utopia-console:
  units.running:
    - name: utopia-console
    - require:
      - user: create the utopia-console user
      - file: write the utopia-console unit
      - file: configure utopia-console
      - file: record the version of utopia-console

wait until utopia-console is ready:
  readiness.wait:
    - name: console
    - unit: utopia-console
    - require:
      - units: start utopia-console

report whether utopia-console waits for a restart:
  restart.pending:
    - name: utopia-console
