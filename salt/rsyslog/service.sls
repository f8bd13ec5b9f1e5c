{%- set rsyslog = pillar.settings.rsyslog %}

write the rsyslog unit:
  file.managed:
    - name: /etc/systemd/system/rsyslog.service
    - source: salt://rsyslog/files/rsyslog.service
    - template: jinja
    - context: {{ {'rsyslog': rsyslog} | json }}
    - require:
      - log_shipper: replace fluentd by rsyslog
      - log_shipper: stop the rsyslog of the host

# Release 0.1.0 could send through a relay. Until the shipper's restart, lines wait in its buffer.
remove the log relay:
  file.absent:
    - names:
      - /etc/systemd/system/multi-user.target.wants/log-relay.service
      - /etc/systemd/system/log-relay.service
      - /usr/lib/utopia/log-relay
      - /etc/log-shipper/relay.json

stop the log relay:
  cmd.run:
    - name: if systemctl is-active --quiet log-relay; then systemctl stop log-relay; fi
    - onchanges:
      - file: remove the log relay

mark rsyslog for a restart when it runs with old files:
  restart.marked:
    - name: rsyslog
    - files:
      - /etc/systemd/system/rsyslog.service
      - /etc/log-shipper/rsyslog.conf
      - /etc/utopia/ca.crt
      - /usr/lib/utopia/log-shipper-prepare
      - /var/lib/dpkg/info/rsyslog.list
      - /var/lib/dpkg/info/rsyslog-elasticsearch.list

start rsyslog:
  units.running:
    - name: rsyslog
    - require:
      - pkg: install rsyslog
      - file: write the rsyslog unit
      - file: configure rsyslog
      - file: install the preparation of the log shipper
      - file: install the rotation of the log shipper
      - file: create the folder of the log shipper

wait until rsyslog is ready:
  readiness.wait:
    - name: logs
    - unit: rsyslog
    - require:
      - units: start rsyslog

report whether rsyslog waits for a restart:
  restart.pending:
    - name: rsyslog
