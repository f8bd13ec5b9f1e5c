---
# Four machines through Vagrant: `vagrant up`, or `bootstrap cluster --env vagrant` (docs/operate/environments.md).
driver:
  name: vagrant
  provider: docker      # docker, libvirt or virtualbox; VAGRANT_DEFAULT_PROVIDER chooses another for one shell
  image_of: local       # the machine image of that environment, so that none of its own is baked
  publish:
    edge-1: ["127.0.0.1:10082:80", "127.0.0.1:10445:443"]  # http://hello.localhost:10082/ https://utopia.localhost:10445/
    admin-1: ["127.0.0.1:10502:5000"]  # the registry
domain: vagrant.utopia
network: 192.168.56.0/24  # what VirtualBox allows for host-only networks without a word in its networks.conf
production: false

everywhere: [logs]

nodes:
  admin-1: {address: 192.168.56.10, roles: [admin, registry]}
  control-1: {address: 192.168.56.11, roles: [zookeeper, mesos-master, marathon, elasticsearch, console], zookeeper_id: 1}
  agent-1:
    address: 192.168.56.21
    roles: [docker, mesos-agent]
    attributes: {rack: r1}
    resources: {cpus: "2", mem: "2048", disk: "8192", ports: "[31000-31999]"}
  edge-1: {address: 192.168.56.31, roles: [ingress]}

settings:
  mesos-agent: {exec: true}
  haproxy: {max_connections: 4000}  # what the limit of open files of a laptop or a CI machine carries
  elasticsearch:
    heap: 512m
    java_options: ["-XX:TieredStopAtLevel=1"]  # starts with half of the CPU time; slower where much is indexed
    lab_pretend_open_files: true  # a container may have no more open files than its host's engine
    config: {node.store.allow_mmap: false}  # in a container, vm.max_map_count belongs to the host
