{%- from 'fluentd/files/plugins.jinja' import plugins %}
{%- from 'shipper.jinja' import replaced with context %}
{%- set fluentd = pillar.settings.fluentd %}
{%- set elasticsearch = pillar.settings.elasticsearch %}
{%- set rsyslog = pillar.settings.rsyslog %}
{%- set context = {
  'fluentd': fluentd,
  'prefix': elasticsearch.index.prefix,
  'trace_heads': rsyslog.trace_heads + fluentd.trace_heads,
} %}
{{ replaced('rsyslog', 'fluentd', fluentd.user, [{'fluent_package': 'install fluent-package'}]) }}

create the folder of fluentd:
  file.directory:
    - name: {{ fluentd.state_dir }}
    - user: {{ fluentd.user }}
    - mode: '0700'
    - require:
      - log_shipper: replace rsyslog by fluentd

install the plugins of fluentd:
  file.managed:
    - names:
{%- for plugin in plugins %}
      - /etc/fluent/plugin/{{ plugin }}: [source: "salt://fluentd/files/plugin/{{ plugin }}"]
{%- endfor %}
    - mode: '0644'
    - makedirs: True
    - require:
      - fluent_package: install fluent-package

# Never install an invalid configuration. The check creates files, which must belong to the service's user.
configure fluentd:
  file.managed:
    - name: /etc/fluent/fluentd.conf
    - source: salt://fluentd/files/fluentd.conf
    - template: jinja
    - user: {{ fluentd.user }}
    - mode: '0600'
    - makedirs: True
    - show_changes: False
    - check_cmd: /usr/sbin/runuser -u {{ fluentd.user }} -- /opt/fluent/bin/fluentd --dry-run -c
    - context: {{ context | json }}
    - require:
      - file: install the plugins of fluentd
      - file: create the folder of fluentd

install the preparation of fluentd:
  file.managed:
    - name: /usr/lib/utopia/log-shipper-prepare
    - source: salt://fluentd/files/prepare
    - mode: '0755'
    - makedirs: True
    - require:
      - log_shipper: replace rsyslog by fluentd
