reread the unit of newrelic-infra:
  units.reread:
    - name: newrelic-infra
    - units: [newrelic-infra.service]

mark newrelic-infra for a restart when it runs with old files:
  restart.marked:
    - name: newrelic-infra
    - files:
      - /etc/newrelic-infra.yml
      - /etc/systemd/system/newrelic-infra.service.d/watch.conf
      - /usr/lib/utopia/newrelic-watch
      - /var/lib/dpkg/info/newrelic-infra.list
{%- for name in ['docker', 'zookeeper', 'haproxy', 'elasticsearch'] %}
      - /etc/newrelic-infra/integrations.d/utopia-{{ name }}.yml
{%- endfor %}

start newrelic-infra:
  units.running:
    - name: newrelic-infra
    - require:
      - pkg: install newrelic-infra
      - file: configure newrelic-infra

wait until newrelic-infra is ready:
  readiness.wait:
    - name: newrelic-infra
    - require:
      - units: start newrelic-infra

report whether newrelic-infra waits for a restart:
  restart.pending:
    - name: newrelic-infra
