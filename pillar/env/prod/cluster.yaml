---
# A complete example of a production environment on existing machines. `bootstrap init NAME` creates your own.
# `bootstrap validate --env prod` checks it, and `bootstrap plan --env prod` shows what would be done.

# How to reach the machines. `ssh` uses existing machines with Debian 13.
#   user           login with an SSH key: root, or a user who may use sudo
#   port           port of sshd
#   key            private key file; default: the SSH agent and the usual keys in ~/.ssh
#   sudo_password  ask, or a file of mode 0600 with the password; default: sudo needs none
#   jump           jump hosts, the first one first: [{address: 192.0.2.1, user: gate, host_key: "SHA256:..."}]
#   hosts          settings for single nodes: {"agent-[01:12]": {user: deploy, host_key: "SHA256:..."}}
# docs/operate/environments.md has more settings: ssh_config, known_hosts, agent.
driver:
  name: ssh
  user: debian
  port: 22

# The full name of a node is <name>.<domain>. Nodes find each other through /etc/hosts; you need no DNS.
domain: prod.example.com

# The network of all addresses. Keep it private: some connections are not encrypted (docs/understand/security.md).
network: 10.20.0.0/16

# true protects the environment against accidents, and rejects the drivers docker and vagrant and settings that start
# with lab_.
production: true

# Another program for a role. The defaults need no files of yours: utopia-scheduler, utopia-router, rsyslog, Prometheus
# and the publisher's small build of Elasticsearch. For others, see "Files to supply" in docs/operate/providers.md. Example:
#   providers: {marathon: marathon, ingress: bamboo, logs: fluentd, elasticsearch: elasticsearch}
providers: {}

# Releases of artifacts, if not the default. `bootstrap env promote local prod` copies the versions of
# another environment.
versions: {}

# Roles of every node, in addition to its own.
everywhere: [logs, monitoring]

nodes:
  # Salt master, its API and the artifact server, and one of two registries and two Prometheus servers. If this node is
  # down, applications keep running and developers deploy, but you cannot change the platform.
  admin-1: {address: 10.20.0.10, roles: [admin, alerts, registry]}

  # Three control nodes tolerate one failure, five tolerate two. Never use two or four.
  # A node keeps its zookeeper_id for life. Never give an id to another node.
  control-1:
    address: 10.20.0.11
    roles: [zookeeper, mesos-master, marathon, elasticsearch, console, failover-store, alerts, registry]
    zookeeper_id: 1
  control-2:
    address: 10.20.0.12
    roles: [zookeeper, mesos-master, marathon, elasticsearch, console, failover-store]
    zookeeper_id: 2
  control-3:
    address: 10.20.0.13
    roles: [zookeeper, mesos-master, marathon, elasticsearch, console, failover-store]
    zookeeper_id: 3

  # One line can describe many equal nodes. Names and addresses are paired in order: agent-01, agent-02, ... agent-12.
  #   attributes  for constraints of applications; here the rack, so that instances spread over both
  #   resources   for applications; mem and disk in MB. Leave about 2 CPUs and 4 GB to the host.
  #               If you lower them later, `bootstrap cluster` drains one agent after another.
  "agent-[01:12]":
    address: "10.20.1.[1:12]"
    roles: [docker, mesos-agent]
    attributes: {rack: r1}
    resources: {cpus: "14", mem: "61440", disk: "409600", ports: "[31000-32000]"}
  "agent-[13:24]":
    address: "10.20.2.[1:12]"
    roles: [docker, mesos-agent]
    attributes: {rack: r2}
    resources: {cpus: "14", mem: "61440", disk: "409600", ports: "[31000-32000]"}

  # Users reach applications through these two nodes.
  "edge-[1:2]": {address: "10.20.0.[31:32]", roles: [ingress]}

# Settings that differ from salt/<component>/defaults.yaml: component -> key -> value.
# Example:
#   settings:
#     zookeeper: {heap: 2g}
#
# Backups stay on these machines until you name a destination (docs/operate/backup.md):
#     utopia-backup: {destination: "s3:https://s3.example.com/backups/prod"}
# Before the next run, put the keys for S3 into secrets/given-backup-s3 of the state folder.
settings: {}
