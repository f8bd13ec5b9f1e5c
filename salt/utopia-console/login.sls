{%- if pillar.settings['utopia-console'].login %}
give utopia-console its secret for the company login:
  file.managed:
    - name: /etc/utopia-console/client-secret
    - contents_pillar: secrets:given-login-client-secret
    - user: utopia-console
    - mode: '0600'
    - show_changes: False
{%- else %}
remove the secret of a former company login:
  file.absent:
    - name: /etc/utopia-console/client-secret
{%- endif %}
