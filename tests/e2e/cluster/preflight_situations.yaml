---
# What stands in the way, made for real on containers that stand for bare hosts. Read by test_preflight.py.
#
#   batches     situations that are there at the same time; `topology` of a batch changes the topology (path: value)
#   make, undo  shell, as root on `node`; `firewall` is a rule of iptables in its network instead
#   expect      rule, severity, and a part of what was found; `at`, where it is told of another than `node`
batches:
  - batch: data and services of somebody else
    situations:
      - what: ZooKeeper's data
        node: control-1
        make: mkdir -p /var/lib/zookeeper/version-2; echo 9 >/var/lib/zookeeper/myid
        undo: rm -r /var/lib/zookeeper
        expect: [foreign-data, error, "data in /var/lib/zookeeper (myid, version-2)"]
      - what: ZooKeeper's transaction log
        node: control-1
        make: mkdir -p /var/lib/zookeeper-log/version-2
        undo: rm -r /var/lib/zookeeper-log
        expect: [foreign-data, error, "data in /var/lib/zookeeper-log"]
      - what: the replicated log of a master
        node: control-1
        make: mkdir -p /var/lib/mesos/master/replicated_log
        undo: rm -r /var/lib/mesos
        expect: [foreign-data, error, "data in /var/lib/mesos/master (replicated_log)"]
      - what: an index
        node: control-1
        make: mkdir -p /var/lib/elasticsearch/nodes/0
        undo: rm -r /var/lib/elasticsearch
        expect: [foreign-data, error, "data in /var/lib/elasticsearch (nodes)"]
      - what: what an agent remembers
        node: agent-1
        make: mkdir -p /var/lib/mesos/agent/meta
        undo: rm -r /var/lib/mesos
        expect: [foreign-data, error, "data in /var/lib/mesos/agent (meta)"]
      - what: a minion with another master
        node: admin-1
        make: mkdir -p /etc/salt/pki/minion; echo key >/etc/salt/pki/minion/minion_master.pub
        undo: rm -r /etc/salt
        expect: [foreign-salt, error, a Salt minion that trusts another master]
      - what: a minion that is installed
        node: agent-1
        make: package salt-minion 3006.9
        undo: dpkg --purge salt-minion
        expect: [foreign-salt, error, salt-minion 3006.9 is installed]
      - what: a master that runs
        node: edge-1
        make: background salt-master
        undo: pkill -x salt-master
        expect: [foreign-salt, error, salt-master runs]
      - what: another container engine
        node: agent-1
        make: package docker-ce 24.0.7
        undo: dpkg --purge docker-ce
        expect: [docker-version, error, docker-ce 24.0.7]
      - what: a Mesos master
        node: control-1
        make: background mesos-master
        undo: pkill -x mesos-master
        expect: [foreign-service, error, mesos-master runs there already]
      - what: a Mesos agent of the old name
        node: agent-1
        make: background mesos-slave
        undo: pkill -x mesos-slave
        expect: [foreign-service, error, mesos-slave runs there already]
      - what: ZooKeeper by its class
        node: control-1
        make: background zk-java org.apache.zookeeper.server.quorum.QuorumPeerMain
        undo: pkill -x zk-java
        expect: [foreign-service, error, zookeeper runs there already]
      - what: Elasticsearch by its class
        node: control-1
        make: background es-java org.elasticsearch.bootstrap.Elasticsearch
        undo: pkill -x es-java
        expect: [foreign-service, error, elasticsearch runs there already]

  - batch: ports and names
    situations:
      - what: a port of the owner
        node: agent-1
        make: listener 5432
        undo: quiet 5432
        expect: [own-network, error, 5432/tcp of python3]
      - what: a setting of the owner's Docker
        node: agent-1
        make: mkdir -p /etc/docker; echo '{"log-driver":"local","mtu":1400}' >/etc/docker/daemon.json
        undo: rm /etc/docker/daemon.json
        expect: [own-docker, error, '(log-driver: "local" -> "json-file")']
      - what: the owner's web server
        node: admin-1
        make: mkdir -p /etc/nginx; echo 'events {}' >/etc/nginx/nginx.conf
        undo: rm -r /etc/nginx
        expect: [own-files, error, /etc/nginx/nginx.conf]
      - what: the edge's port
        node: edge-1
        make: listener 80
        undo: quiet 80
        expect: [ports-free, error, "listens on port 80/tcp"]
      - what: a port on loopback alone
        node: edge-1
        make: listener 8080 127.0.0.1
        undo: quiet 8080
        expect: [ports-free, error, "listens on port 8080/tcp of loopback"]
      - what: Salt's port
        node: admin-1
        make: listener 4505
        undo: quiet 4505
        expect: [ports-free, error, "python3 (process"]
      - what: ZooKeeper's port
        node: control-1
        make: listener 2181
        undo: quiet 2181
        expect: [ports-free, error, "listens on port 2181/tcp"]
      - what: Debian's line for the own name
        node: control-1
        make: hosts 127.0.1.1 control-1
        undo: restore /etc/hosts
        expect: [names, warning, control-1 resolves to 127.0.1.1]
      - what: the name is another machine's
        node: edge-1
        make: hosts 10.9.9.9 edge-1.DOMAIN
        undo: restore /etc/hosts
        expect: [names, error, edge-1.DOMAIN resolves to 10.9.9.9]
      - what: the address has another name
        node: agent-1
        make: hosts ADDRESS db-7.elsewhere.example
        undo: restore /etc/hosts
        expect: [reverse-names, warning, resolves back to db-7.elsewhere.example]
      - what: a copied machine-id
        node: admin-1
        make: keep /etc/machine-id; echo 00000000000000000000000000000001 >/etc/machine-id
        undo: restore /etc/machine-id
        expect: [same-machine, warning, the same machine-id on admin-1]
      - what: the copy it has in common
        node: edge-1
        make: keep /etc/machine-id; echo 00000000000000000000000000000001 >/etc/machine-id
        undo: restore /etc/machine-id

  - batch: disks, clocks, systems
    situations:
      - what: a full disk
        node: edge-1
        make: mount -t tmpfs -o size=1m none /opt
        undo: umount /opt
        expect: [disk-room, error, 0.0 GiB free on /opt]
      - what: a disk that is too small for data
        node: control-1
        make: mkdir -p /var/lib/elasticsearch; mount -t tmpfs -o size=16m none /var/lib/elasticsearch
        undo: umount /var/lib/elasticsearch; rmdir /var/lib/elasticsearch
        expect: [disk-room, error, 0.0 GiB free on /var/lib/elasticsearch]
      - what: no programs from the folder of tasks
        node: agent-1
        make: mkdir -p /var/lib/mesos/agent; mount -t tmpfs -o noexec,size=1g none /var/lib/mesos/agent
        undo: umount /var/lib/mesos/agent; rm -r /var/lib/mesos
        expect: [mount-options, error, "/var/lib/mesos/agent is on /var/lib/mesos/agent, mounted noexec"]
      - what: no programs from /opt
        node: admin-1
        make: mount -t tmpfs -o noexec,size=1g none /opt
        undo: umount /opt
        expect: [mount-options, error, "/opt is on /opt, mounted noexec"]
      - what: a disk that became read-only
        node: control-1
        make: mkdir -p /var/lib/zookeeper; mount -t tmpfs -o ro,size=1g none /var/lib/zookeeper
        undo: umount /var/lib/zookeeper; rmdir /var/lib/zookeeper
        expect: [mount-options, error, "/var/lib/zookeeper is on /var/lib/zookeeper, mounted read-only"]
      - what: a clock that is far ahead
        node: edge-1
        make: clock 300
        undo: rm /usr/lib/python3/dist-packages/clock.pth
        expect: [clock, error, s ahead of the other nodes']
      - what: a clock that is a little behind
        node: admin-1
        make: clock -3
        undo: rm /usr/lib/python3/dist-packages/clock.pth
        expect: [clock, warning, s behind the other nodes']
      - what: an older release
        node: edge-1
        make: release debian 11 'Debian 11'
        undo: restore /etc/os-release
        expect: [operating-system, error, Debian 11]
      - what: another distribution
        node: admin-1
        make: release ubuntu 24.04 'Ubuntu 24.04 LTS'
        undo: restore /etc/os-release
        expect: [operating-system, error, Ubuntu 24.04 LTS]
      - what: an engine of 2018
        node: agent-1
        make: program dockerd 'echo "Docker version 18.09.1, build 4c52b90"'
        undo: rm /usr/local/bin/dockerd
        expect: [docker-version, error, Docker 18.09.1]
      - what: a tool that is missing
        node: agent-1
        make: mv /bin/ip /bin/ip.away
        undo: mv /bin/ip.away /bin/ip
        expect: [answers, warning, addresses could not be read]

  - batch: the network between
    situations:
      - what: a firewall that drops
        node: control-1
        firewall: INPUT -p tcp --dport 5050 -j DROP
        expect: [reachability, error, "cannot reach CONTROL:5050 (no answer"]
      - what: a firewall that rejects
        node: agent-1
        firewall: INPUT -p tcp --dport 5051 -j REJECT
        at: control-1
        expect: [reachability, error, "refused, although the port was open there"]
      - what: a firewall that says so
        node: control-1
        firewall: INPUT -p tcp --dport 2181 -j REJECT --reject-with icmp-admin-prohibited
        expect: [reachability, error, "cannot reach CONTROL:2181 (no route"]
      - what: the artifact server is out of reach of one
        node: edge-1
        firewall: OUTPUT -p tcp --dport 8443 -j DROP
        expect: [artifact-server, error, edge-1 cannot reach]

  - batch: a second address
    situations:
      - what: connections leave from the second address
        node: agent-1
        make: ip address add UNUSED/24 dev eth0; ip route replace NETWORK dev eth0 src UNUSED
        undo: ip route replace NETWORK dev eth0 src ADDRESS; ip address del UNUSED/24 dev eth0
        expect: [source-address, error, connections to CONTROL leave from UNUSED]

  - batch: hosts that cannot be asked
    situations:
      - what: no sshd
        node: edge-1
        make: systemctl stop ssh.service
        undo: systemctl start ssh.service
        expect: [reached, error, edge-1 cannot be reached through the jump host]
      - what: no Python
        node: admin-1
        make: mv /usr/bin/python3 /usr/bin/python3.away
        undo: mv /usr/bin/python3.away /usr/bin/python3
        expect: [reached, error, there is no Python 3]
      - what: no sudo
        node: agent-1
        make: mv /etc/sudoers.d/ops /root/ops
        undo: mv /root/ops /etc/sudoers.d/ops
        expect: [reached, error, sudo]

  - batch: the kernel that all share
    topology:
      settings/elasticsearch: {}
      settings/mesos-agent: {}
    situations:
      - what: too few maps
        node: control-1
        make: over /proc/sys/vm/max_map_count 65530
        undo: umount /proc/sys/vm/max_map_count
        at: the machines' host
        expect: [map-count, error, vm.max_map_count = 65530]
      - what: too few files
        node: control-1
        make: prlimit --pid 1 --nofile=1024:4096
        at: the machines' host
        expect: [open-files, error, at most 4096 open files]
      - what: swap
        node: control-1
        make: swapped 2097152
        undo: umount /proc/meminfo
        at: the machines' host
        expect: [swap, warning, 2048 MiB of swap]
      - what: a kernel without overlay
        node: agent-1
        make: grep -v overlay /proc/filesystems >/run/f; mount --bind /run/f /proc/filesystems;
          mkdir -p /run/s; mount --bind /run/s /sys/module; over /proc/modules ''
        undo: umount /proc/filesystems /sys/module; umount /proc/modules || true
        at: the machines' host
        expect: [kernel-modules, error, no kernel module overlay]
      - what: a hierarchy that is missing
        node: agent-1
        make: mount -t tmpfs none /sys/fs/cgroup; mkdir /sys/fs/cgroup/memory; touch /sys/fs/cgroup/memory/tasks
        undo: umount /sys/fs/cgroup
        at: the machines' host
        expect: [cgroups, error, "cgroup v1 without cpu, cpuacct, freezer, pids"]

  - batch: a node under a wrong address, and one waiver
    topology:
      driver/ssh_config: ssh_config
      nodes/edge-2: {address: UNUSED, roles: []}
      waivers: {clock: the machine is replaced on Monday}
    situations:
      - what: an address of none of its interfaces
        node: edge-1
        at: edge-2
        expect: [address, error, "addresses EDGE"]
      - what: two nodes that are one machine
        node: edge-1
        expect: [same-machine, error, "the same machine-id on edge-1, edge-2"]
      - what: what was waived
        node: control-1
        make: clock 300
        undo: rm /usr/lib/python3/dist-packages/clock.pth
        expect: [clock, waived, s ahead of the other nodes']
