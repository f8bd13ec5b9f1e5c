# Metrics of this node's member of the log index. It listens on loopback. utopia-exporter adds TLS and a login.
packages: [prometheus-elasticsearch-exporter]  # Debian packages to install
# Command line options by name.
flags: {}
