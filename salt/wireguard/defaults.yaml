# Encryption of the traffic between the nodes: docs/operate/network.md.
enabled: false  # true: every node has the role wireguard, and reaches the others through a tunnel
mtu: 0  # largest packet inside the tunnel, in bytes. 0: 80 less than on the node's interface
packages: [nftables, wireguard-go, wireguard-tools]  # Debian packages to install
