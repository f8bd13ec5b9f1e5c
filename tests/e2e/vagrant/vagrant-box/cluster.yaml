---
# The platform on one virtual machine, without logs and metrics: little enough for emulation.
driver:
  name: vagrant
  provider: libvirt
  image_of: local
  publish: {admin-1: ["127.0.0.1:13080:80", "127.0.0.1:13443:443", "127.0.0.1:13500:5000"]}
domain: vagrant-box.utopia
network: 172.30.86.0/28
production: false

nodes:
  admin-1:
    address: 172.30.86.2
    roles: [admin, registry, zookeeper, mesos-master, marathon, console, docker, mesos-agent, ingress]
    zookeeper_id: 1
    resources: {cpus: "2", mem: "1024", disk: "8192", ports: "[31000-31999]"}

settings:
  mesos-agent: {exec: true}
  haproxy: {max_connections: 4000}
  artifact-server: {salt_api_port: 8001}
