---
# Seven machines on one computer: containers that boot systemd (bootstrap/README.md).
driver:
  name: docker
  publish:
    edge-1: ["127.0.0.1:10080:80", "127.0.0.1:10443:443"]  # http://hello.localhost:10080/ https://utopia.localhost:10443/
    admin-1: ["127.0.0.1:10500:5000"]  # the registry: Docker accepts one on loopback without any configuration
domain: local.utopia
network: 172.30.10.0/24
production: false

everywhere: [logs, monitoring]

nodes:
  admin-1: {address: 172.30.10.10, roles: [admin, alerts, registry]}
  control-1:
    address: 172.30.10.11
    roles: [zookeeper, mesos-master, marathon, elasticsearch, console, failover-store]
    zookeeper_id: 1
  control-2:
    address: 172.30.10.12
    roles: [zookeeper, mesos-master, marathon, elasticsearch, console, failover-store]
    zookeeper_id: 2
  control-3:
    address: 172.30.10.13
    roles: [zookeeper, mesos-master, marathon, elasticsearch, console, failover-store]
    zookeeper_id: 3
  "agent-[1:2]":
    address: "172.30.10.[21:22]"
    roles: [docker, mesos-agent]
    attributes: {rack: r1}
    resources: {cpus: "2", mem: "2048", disk: "8192", ports: "[31000-31999]"}
  edge-1: {address: 172.30.10.31, roles: [ingress]}

settings:
  utopia-scheduler:
    config:
      disable_http: false  # so that scripts on this computer need no certificate
      policy:  # so that tests can deploy all kinds of tasks there
        /e2e/kinds: {users: [root], host_paths: [/etc/hostname], host_network: true}
        /e2e/commands: {host_network: true}
  mesos-agent: {exec: true}
  utopia-router: {config: {api_plain_http: true}}
  prometheus: {lab_alert_after: 10s}  # so that tests need not wait for long
  haproxy: {max_connections: 4000}  # what the limit of open files of a laptop or a CI machine carries
  elasticsearch:
    heap: 512m  # of the host's memory, which its machines share
    java_options: ["-XX:TieredStopAtLevel=1"]  # starts with half of the CPU time; slower where much is indexed
    ready_timeout: 600  # three members start at once, on the same processors as all other services
    lab_pretend_open_files: true  # a container may have no more open files than its host's engine
    config: {node.store.allow_mmap: false}  # vm.max_map_count belongs to the host
