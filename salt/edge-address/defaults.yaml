# One address for all edges: docs/operate/network.md.
address: ''  # a free address in the edges' own network. With it, every edge has the role edge-address
packages: [keepalived]  # Debian packages to install
