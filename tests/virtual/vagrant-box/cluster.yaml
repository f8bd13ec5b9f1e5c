---
# One virtual machine from our box: enough to test it, also with emulation.
driver:
  name: vagrant
  provider: libvirt
  image_of: local
  publish: {admin-1: ["127.0.0.1:13086:22"]}
domain: vagrant-box.utopia
network: 172.30.86.0/28
production: false

nodes:
  admin-1: {address: 172.30.86.2, roles: [admin]}
