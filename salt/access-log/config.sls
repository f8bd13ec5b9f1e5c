create the user of the access log:
  user.present:
    - name: access-log
    - system: True
    - usergroup: True
    - home: /nonexistent
    - createhome: False
    - shell: /usr/sbin/nologin

install the programs of the access log:
  program.managed:
    - names:
{%- for name in ['documents', 'outputs', 'receiver', 'segments', 'sender', 'spool'] %}
      - /usr/lib/utopia/access-log/access_{{ name }}.py: [source: "salt://access-log/files/access_{{ name }}.py"]
{%- endfor %}
    - mode: '0644'

configure the sender of the access log:
  file.managed:
    - name: /etc/utopia/access-log.json
    - source: salt://access-log/files/config.json
    - template: jinja
    - mode: '0600'
    - show_changes: False
