# managed by Salt - edit salt/alertmanager/files/gossip.yml
tls_server_config:
  cert_file: /etc/alertmanager/node.crt
  key_file: /etc/alertmanager/node.key
  client_ca_file: /etc/utopia/ca.crt
  client_auth_type: RequireAndVerifyClientCert
tls_client_config:
  cert_file: /etc/alertmanager/node.crt
  key_file: /etc/alertmanager/node.key
  ca_file: /etc/utopia/ca.crt
