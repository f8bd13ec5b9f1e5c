# CONTRIBUTING.md, "Add a component", explains these keys.
shared:
  replaced: [/etc/elasticsearch/elasticsearch.yml]
  units: [elasticsearch]
  folder: /etc/elasticsearch
footprint:
  paths:
    - /etc/elasticsearch/{elasticsearch.keystore,elasticsearch.yml,jvm.options,log4j2.properties,roles.yml}
    - /etc/elasticsearch/{tls/ca.crt,tls/node.crt,tls/node.key,unicast_hosts.txt,users,users_roles}
  users: [elasticsearch]
  folders: {data_dir: [.cache, _state, indices, node.lock, nodes, snapshot_cache], log_dir: []}
  backups: [snapshot_dir/index-*, snapshot_dir/index.latest, snapshot_dir/indices, "snapshot_dir/{meta,snap}-*.dat"]
free_settings: >-
  packages java heap java_options log_dir uid gid ready_timeout lab_pretend_open_files
  config.action.destructive_requires_name config.cluster.routing.allocation.disk.watermark.low
  config.cluster.routing.allocation.disk.watermark.high config.cluster.routing.allocation.disk.watermark.flood_stage
  config.node.store.allow_mmap snapshots.type snapshots.settings snapshots.keep snapshots.wait index.shards
  index.replicas index.refresh_interval index.fields index.save_space
