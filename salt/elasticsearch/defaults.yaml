# A member of the log index. `settings: {elasticsearch: {...}}` of an environment overrides these keys.
packages: [unzip]  # Debian packages to install
java: /usr/lib/jvm/default-java  # folder of Java; "": the one in the full archive
heap: ''  # size of the Java heap, such as 4g; '': half of the machine's memory, at most 30 GB, so that pointers stay compressed
java_options: []  # additional lines of jvm.options
data_dir: /var/lib/elasticsearch  # folder of the indices
log_dir: /var/log/elasticsearch  # folder of its own logs
snapshot_dir: /var/lib/elasticsearch-snapshots  # folder of snapshots; several members need a mount that they share
# Id of the user elasticsearch, on every member. Debian's tools count up from 100 and down from 999, so 520 is usually free.
uid: 520
gid: 520  # id of that user's group
ready_timeout: 300  # seconds until a started member has joined a cluster that is not red; busy hosts are slow
# Local machines only: hide a limit of open files below 65535, with which the server does not start.
lab_pretend_open_files: false
# elasticsearch.yml, in addition to the keys that come from the topology.
config:
  action.destructive_requires_name: true  # no wildcard deletes indices
  cluster.routing.allocation.disk.watermark.low: 85%  # a fuller member gets no more shards
  cluster.routing.allocation.disk.watermark.high: 90%  # shards leave a fuller member
  cluster.routing.allocation.disk.watermark.flood_stage: 95%  # indices on a fuller member become read-only
  node.store.allow_mmap: true  # false if vm.max_map_count of the host cannot be raised to 262144
# Where `bootstrap backup` writes snapshots. `settings` are those of Elasticsearch's repository type.
snapshots:
  type: ''  # '': no snapshots; fs: a folder that every member mounts; s3: a bucket, only with the full archive
  settings: {}  # fs: {location: ...}, default snapshot_dir; s3: {bucket: ..., base_path: ...}, with its keys in the keystore
  keep: 14  # complete snapshots that `bootstrap backup` keeps: two weeks of nightly ones. 0: all
  # Seconds until `backup` and `restore` give up. A member copies at most 40 MB/s, so half a TB takes 4 hours.
  wait: 14400
# Settings of new log indices.
index:
  prefix: applogs  # start of their names
  shards: 1  # primary shards of each
  replicas: 1  # additional copies; with fewer members, Elasticsearch creates fewer until others join
  refresh_interval: 1s  # time until a search finds a new line
  fields: 500  # total_fields.limit, so that an application with endless field names cannot fill the heap
  save_space: false  # true: a request takes a third less space, but searches cannot group or sort by the fields under `json`
