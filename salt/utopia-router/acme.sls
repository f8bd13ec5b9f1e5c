{%- set acme = pillar.settings['utopia-router'].acme %}
{%- if acme.server %}

install the ACME client of utopia-router:
  pkg.installed:
    - pkgs: {{ pillar.ingress.acme_packages | json }}
    - install_recommends: False
{%- endif %}
{%- for name, is_used, field in [
  ('acme-ca.crt', acme.ca, 'settings:utopia-router:acme:ca'),
  ('acme-hmac', acme.key_id, 'secrets:given-acme-hmac'),
] if acme.server and is_used %}

give utopia-router its {{ name }}:
  file.managed:
    - name: /etc/utopia-router/{{ name }}
    - contents_pillar: {{ field }}
    - user: haproxy-admin
    - mode: '0600'
    - show_changes: False
    - require:
      - file: create the folder of utopia-router
{%- endfor %}
