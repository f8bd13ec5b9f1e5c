# CONTRIBUTING.md, "Add a component", explains these keys.
shared:
  units: [etcd]
footprint:
  users: [utopia-failover]
packages:
  etcd-server: {users: [etcd]}
free_settings: packages
