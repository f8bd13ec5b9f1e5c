---
# One host with the roles that `bootstrap init --host` gives it, and with the manual's resources for 100 applications.
driver:
  name: docker
  image_of: local
  publish:
    admin-1: ["127.0.0.1:11178:80", "127.0.0.1:12178:443", "127.0.0.1:13178:5000"]
domain: busy.utopia
network: 172.30.178.0/24
production: false

everywhere: [logs, monitoring]

nodes:
  admin-1:
    address: 172.30.178.10
    roles: [admin, alerts, registry, zookeeper, mesos-master, marathon, elasticsearch, console, docker, mesos-agent, ingress]
    zookeeper_id: 1
    resources: {cpus: "12", mem: "4096", disk: "20000", ports: "[31000-31999]"}

settings:
  artifact-server: {salt_api_port: 8001}
  haproxy: {max_connections: 4000}
  elasticsearch:
    heap: 512m  # the container sees all memory of this computer
    java_options: ["-XX:TieredStopAtLevel=1"]
    lab_pretend_open_files: true
    config: {node.store.allow_mmap: false}
