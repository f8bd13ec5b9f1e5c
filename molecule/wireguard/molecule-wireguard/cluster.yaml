---
# Role wireguard: Salt and the artifact server work through the tunnel.
driver: {name: docker, image_of: local}  # the machine image of that environment, so that none of its own is baked
domain: molecule-wireguard.utopia
network: 172.30.56.192/28
production: false

nodes:
  admin-1: {address: 172.30.56.194, roles: [admin]}
  node-1: {address: 172.30.56.195, roles: []}

settings:
  wireguard: {enabled: true}
