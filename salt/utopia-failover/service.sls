write the utopia-failover unit:
  file.managed:
    - name: /etc/systemd/system/utopia-failover.service
    - source: salt://utopia-failover/files/utopia-failover.service
    - template: jinja

mark utopia-failover for a restart when it runs with old files:
  restart.marked:
    - name: utopia-failover
    - files:
      - /etc/systemd/system/utopia-failover.service
      - /etc/utopia-failover/config.json
      - /etc/utopia-failover/api-login
      - /etc/utopia-failover/node.crt
      - /etc/utopia/ca.crt
      - /opt/utopia/services/part-utopia-failover
      - /opt/utopia/services/python/.stamp

start utopia-failover:
  units.running:
    - name: utopia-failover
    - require:
      - pkg: install etcd
      - user: create the utopia-failover user
      - file: write the utopia-failover unit
      - file: configure utopia-failover
      - file: record the version of utopia-failover

wait until utopia-failover is ready:
  readiness.wait:
    - name: failover-store
    - unit: utopia-failover
    - require:
      - units: start utopia-failover

report whether utopia-failover waits for a restart:
  restart.pending:
    - name: utopia-failover
