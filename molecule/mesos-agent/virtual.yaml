---
# With MACHINES=qemu, these keys replace those of the topology. Four emulated machines would take hours.
nodes:
  admin-1:
    address: 172.30.56.50
    roles: [admin, zookeeper, mesos-master, docker, mesos-agent]
    zookeeper_id: 1
    attributes: {rack: r1}
    resources: {cpus: "2", mem: "1024", disk: "8192", ports: "[31000-31999]"}
