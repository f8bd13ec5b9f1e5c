# HAProxy on the edge. The provider of the role ingress writes its configuration. These settings are for the first
# configuration, and for what both have in common.
packages: [haproxy]  # Debian packages to install
open_files: 200000  # two per connection, and one per checked server
max_connections: 20000  # most client connections of one edge
hard_stop_after: 600  # seconds for a replaced process's connections; utopia-router applies it only with cut_old_connections
stats_port: 8404  # port of the statistics, on loopback
certificates: /etc/haproxy/tls  # each *.pem there is used for the host names in it; edge.pem is written by Salt
ipv6: true  # also answer on the edge's IPv6 addresses, at the ports of HTTP and HTTPS
trusted_proxies: []  # addresses or networks of HTTP load balancers whose X-Forwarded-For, -Proto and -Port count
