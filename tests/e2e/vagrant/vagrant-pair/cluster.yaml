---
# Two machines through Vagrant: enough to test the driver.
driver: {name: vagrant, provider: docker, image_of: local}
domain: vagrant-pair.utopia
network: 172.30.57.0/28
production: false

nodes:
  admin-1: {address: 172.30.57.2, roles: [admin]}
  control-1: {address: 172.30.57.3, roles: [zookeeper], zookeeper_id: 1}
