{%- for name in pillar.settings['utopia-router'].certificates %}

give utopia-router the certificate {{ name }}:
  file.managed:
    - name: /etc/utopia-router/certificates/{{ name }}.pem
    - contents_pillar: secrets:given-certificate-{{ name }}
    - makedirs: True
    - dir_mode: '0700'
    - user: haproxy-admin
    - mode: '0600'
    - show_changes: False
    - require:
      - file: create the folder of utopia-router
    - require_in:
      - file: remove the certificates that utopia-router no longer has
{%- endfor %}

remove the certificates that utopia-router no longer has:
  file.directory:
    - name: /etc/utopia-router/certificates
    - user: haproxy-admin
    - mode: '0700'
    - clean: True
