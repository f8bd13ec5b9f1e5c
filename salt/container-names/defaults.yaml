# Names for containers: nodes, and applications at the edge. A key here may be overridden by
# `settings: {container-names: {...}}` of an environment.
packages: [dnsmasq-base]  # Debian packages to install
# Where containers send their questions. Every node has this address for itself; other machines cannot reach it.
address: 169.254.53.53
edge_names_port: 5300  # port on loopback that answers for the names of applications
