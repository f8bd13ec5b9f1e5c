# managed by Salt - edit salt/alertmanager/files/web.yml.jinja
tls_server_config:
  cert_file: /etc/alertmanager/node.crt
  key_file: /etc/alertmanager/node.key
basic_auth_users:
  operator: $2b$05$CyDNChxjKaCARDDSiYnFSePnwYrQq4upfIHOiUotXX3jX0aVIrouy
