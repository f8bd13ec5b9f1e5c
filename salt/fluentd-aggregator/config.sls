{%- set fluentd = pillar.settings.fluentd %}
{%- set aggregator = pillar.settings['fluentd-aggregator'] %}
{%- set elasticsearch = pillar.settings.elasticsearch %}
{%- set context = {'own': aggregator, 'prefix': elasticsearch.index.prefix} %}

create the folder of fluentd-aggregator:
  file.directory:
    - name: {{ aggregator.state_dir }}
    - user: {{ fluentd.user }}
    - mode: '0700'
    - require:
      - fluent_package: install fluent-package

create the folder of fluentd-aggregator's certificate:
  file.directory:
    - name: /etc/fluent/tls
    - mode: '0755'
    - makedirs: True
{%- for name, field in {'node.crt': 'certificate', 'node.key': 'key'}.items() %}

give fluentd-aggregator its {{ name }}:
  file.managed:
    - name: /etc/fluent/tls/{{ name }}
    - contents_pillar: {{ field }}
    - user: {{ fluentd.user }}
    - mode: '0600'
    - show_changes: False
    - require:
      - file: create the folder of fluentd-aggregator's certificate
{%- endfor %}

# Never install an invalid configuration. The check creates files, which must belong to the service's user.
configure fluentd-aggregator:
  file.managed:
    - name: /etc/fluent/aggregator.conf
    - source: salt://fluentd-aggregator/files/aggregator.conf
    - template: jinja
    - user: {{ fluentd.user }}
    - mode: '0600'
    - show_changes: False
    - check_cmd: /usr/sbin/runuser -u {{ fluentd.user }} -- /opt/fluent/bin/fluentd --dry-run -c
    - context: {{ context | json }}
    - require:
      - file: create the folder of fluentd-aggregator
      - file: give fluentd-aggregator its node.crt
      - file: give fluentd-aggregator its node.key
