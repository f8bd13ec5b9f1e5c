{%- from 'shipper.jinja' import replaced with context %}
{%- set rsyslog = pillar.settings.rsyslog %}
{%- set elasticsearch = pillar.settings.elasticsearch %}
{%- set context = {'rsyslog': rsyslog, 'prefix': elasticsearch.index.prefix} %}
{{ replaced('fluentd', 'rsyslog', 'log-shipper', [{'pkg': 'install rsyslog'}, {'user': 'create the user of the log shipper'}]) }}

create the folder of the log shipper:
  file.directory:
    - name: {{ rsyslog.state_dir }}
    - user: log-shipper
    - group: log-shipper
    - mode: '0755'  # only the owner can read the files, but `report` needs their sizes
    - require:
      - log_shipper: replace fluentd by rsyslog

stop the rsyslog of the host:
  log_shipper.displaced:
    - name: rsyslog

configure rsyslog:
  file.managed:
    - name: /etc/log-shipper/rsyslog.conf
    - source: salt://rsyslog/files/rsyslog.conf
    - template: jinja
    - user: log-shipper
    - mode: '0600'
    - dir_mode: '0755'
    - makedirs: True
    - show_changes: False
    - check_cmd: >-
        env CONTAINERS_BYTES=1 JOURNAL_BYTES=1 REFUSED_BYTES=1
        /usr/sbin/rsyslogd -N1 -iNONE -f
    - context: {{ context | json }}

install the rotation of the log shipper:
  file.managed:
    - name: /usr/lib/utopia/log-shipper-rotate
    - source: salt://rsyslog/files/rotate
    - mode: '0755'
    - makedirs: True

install the preparation of the log shipper:
  file.managed:
    - name: /usr/lib/utopia/log-shipper-prepare
    - source: salt://rsyslog/files/prepare
    - template: jinja
    - mode: '0755'
    - makedirs: True
    - context: {{ context | json }}
    - require:
      - log_shipper: replace fluentd by rsyslog
