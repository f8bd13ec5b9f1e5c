# Metrics of a node's services and containers for Prometheus, over TLS and with a login.
# Files of other programs on the node, in Prometheus' text format. Their metrics are published unchanged.
statistics: []  # paths of such files
