{%- set names = pillar.settings['container-names'] %}

list the nodes for containers:
  file.managed:
    - name: /etc/utopia/container-hosts
    - source: salt://container-names/files/container-hosts
    - template: jinja
    - mode: '0644'

configure the name server for containers:
  file.managed:
    - name: /etc/utopia/container-names.conf
    - source: salt://container-names/files/container-names.conf
    - template: jinja
    - context: {{ {'names': names} | json }}

install the program that finds applications:
  file.managed:
    - name: /usr/lib/utopia/edge-names
    - source: salt://container-names/files/edge_names.py
    - mode: '0755'
    - makedirs: True

give the name server for containers its address:
  machine.on_loopback:
    - name: {{ names.address }}
