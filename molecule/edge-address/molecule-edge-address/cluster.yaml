---
# Role edge-address: two edges with one address. They take it only with routes, so they need a scheduler.
driver: {name: docker, image_of: local}  # the machine image of that environment, so that none of its own is baked
domain: molecule-edge-address.utopia
network: 172.30.56.176/28
production: false

nodes:
  admin-1: {address: 172.30.56.178, roles: [admin]}
  control-1: {address: 172.30.56.179, roles: [zookeeper, mesos-master, marathon], zookeeper_id: 1}
  "edge-[1:2]": {address: "172.30.56.[181:182]", roles: [ingress]}

settings:
  edge-address: {address: 172.30.56.180}
  haproxy: {max_connections: 4000}  # what the limit of open files of a laptop or a CI machine carries
