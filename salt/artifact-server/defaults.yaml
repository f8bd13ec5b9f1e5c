# Serve files to the nodes of this environment, over TLS.
packages: [nginx-light]  # Debian packages to install
root: /srv/utopia/artifacts  # folder of the files
port: 8443
certificate: /etc/utopia/tls/server.crt  # for TLS; placed by `bootstrap`, issued by the environment's CA
key: /etc/utopia/tls/server.key  # private key of that certificate
salt_api_port: 8000  # of Salt's API on the same node. If that node is also an edge, the router has 8000, so write 8001
