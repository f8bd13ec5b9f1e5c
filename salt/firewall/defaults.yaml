# The packet filter of each node. `settings: {firewall: {...}}` of an environment overrides these keys.
enabled: true  # false: no filter of ours; `bootstrap firewall` lists what yours must let through
except: []  # nodes without our filter, for example because they have their own: [agent-1]
packages: [nftables]  # Debian packages to install
# Addresses and networks of operators, besides the computers that `bootstrap` was run on: [10.9.0.0/24]
operators: []
# true: the computers that `bootstrap` is run on get no port besides SSH. Those of `operators` keep theirs.
ssh_only: false
# More open ports on all nodes: [{ports: 9182, protocol: tcp, from: [10.9.0.7]}]. Without `from`: for everyone, also for
# containers.
open: []
# Where packets of containers come from: the bridges of the container engine.
container_interfaces: ['docker*', 'br-*']
# Other interfaces whose packets a node passes on to other networks, for example of a VPN: [wg0]
forward: []
# Where clouds tell a machine its secrets. Containers reach only the name server there.
metadata: [169.254.0.0/16, 100.100.100.200, 168.63.129.16, 192.0.0.192]
metadata_v6: ['fd00:ec2::254', 'fd20:ce::254']  # the IPv6 addresses of `metadata`
