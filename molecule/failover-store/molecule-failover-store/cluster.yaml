---
# Role failover-store.
driver: {name: docker, image_of: local}
domain: molecule-failover-store.utopia
network: 172.30.56.208/28
production: false
nodes:
  admin-1:
    address: 172.30.56.210
    roles: [admin]
  node-1:
    address: 172.30.56.211
    roles: [failover-store]
  node-2:
    address: 172.30.56.212
    roles: [failover-store]
  node-3:
    address: 172.30.56.213
    roles: [failover-store]
