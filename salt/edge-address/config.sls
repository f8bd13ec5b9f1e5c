install the program that watches an edge:
  file.managed:
    - name: /usr/lib/utopia/edge-address
    - source: salt://edge-address/files/edge_address.py
    - makedirs: True
    - mode: '0755'
{%- for file in ['keepalived.conf', 'config.json'] %}

give edge-address its {{ file }}:
  file.managed:
    - name: /etc/edge-address/{{ file }}
    - source: salt://edge-address/files/{{ file }}
    - template: jinja
    - makedirs: True
    - dir_mode: '0755'
    - mode: '0644'
{%- endfor %}
