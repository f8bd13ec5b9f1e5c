---
# What `bootstrap uninstall` deletes. tests/states/test_uninstall.py fails if a state writes something that it lacks.
# Units are found by their first line and their names. salt/base/shared.yaml has the files that we share with the owner.
#
#   paths     files, and folders with their content. `*` matches within a name, and {a,b} stands for both
#   users     users, and the groups of the same names
#   units     units of packages that we start
#   signs     paths that prove the component, besides its units and the files that say "managed by Salt"
#   folders   setting -> our entries in that folder. The default folder goes whole, and one of your choice stays
#   data      what stays without --delete-data, as a path or as SETTING/NAME
#   backups   the same for --delete-backups

# Names that only this platform uses.
platform:
  signs: [/var/lib/utopia, /etc/utopia, /var/cache/utopia, /srv/utopia/salt, /opt/saltstack/salt/.stamp]
  paths:
    - /etc/{utopia,edge-address,elasticsearch-exporter,elasticsearch-retention,log-shipper}
    - /etc/utopia-{backup,console,data,exporter,links,registry,router,scheduler}
    - /etc/systemd/system/haproxy.service.d/edge-address.conf
    - /etc/systemd/system/utopia_background.slice
    - /opt/{utopia/services,utopia-build,elasticsearch-full,elasticsearch-small,marathon-link}
    - /srv/utopia/{apt,artifacts,converged,pillar,salt}
    - /usr/lib/utopia
    - /usr/local/sbin/{bamboo-reload,elasticsearch-retention}
    - /var/cache/utopia
    - /var/lib/{,private/}{docker-images,edge-address,log-aggregator,log-shipper,node-proof}
    - /var/lib/{,private/}utopia-{backup,data-seen,links,router,scheduler}
    - /var/log/utopia-updates.log
    - /var/tmp/utopia-salt.??????
    - /run/utopia{,-artifacts,-firewall.nft,-links,-salt-master,-salt-minion,-seals,-secrets,-states.unfinished,-waits}
    - /run/utopia-docker-ports
    - /run/utopia-{packages,states.urgent}
  users: [elasticsearch-exporter, haproxy-admin, log-shipper, utopia-console, utopia-exporter, utopia-scheduler]
  data: [/var/lib/utopia-data]

components:
  access-log:
    paths: [/run/access-log, /run/utopia-access-log, /var/lib/access-log]
    users: [access-log]
  alertmanager:
    paths: ["/etc/alertmanager/{alertmanager.yml,node.crt,node.key,web.yml}", /var/lib/alertmanager]
  artifact-server:
    signs: [/srv/utopia/pillar]
    units: [nginx.service]
    folders: {root: [sha256]}
  bamboo:
    paths:
      - /opt/bamboo{,-*-????????????????,-*-????????????????.new}
      - /var/bamboo/{haproxy.cfg.tmpl,production.json}
      - /var/lib/bamboo
  docker:
    signs: [/var/lib/utopia/docker-keys]
    paths: [/etc/docker/images.json, /etc/systemd/system/docker.service.d/utopia-*.conf]
  elasticsearch:
    paths:
      - /etc/elasticsearch/{elasticsearch.keystore,elasticsearch.yml,jvm.options,log4j2.properties,roles.yml}
      - /etc/elasticsearch/{tls/ca.crt,tls/node.crt,tls/node.key,unicast_hosts.txt,users,users_roles}
    users: [elasticsearch]
    folders: {data_dir: [.cache, _state, indices, node.lock, nodes, snapshot_cache], log_dir: []}
    backups: [snapshot_dir/index-*, snapshot_dir/index.latest, snapshot_dir/indices, "snapshot_dir/{meta,snap}-*.dat"]
  fluentd:
    paths: [/etc/fluent/plugin/*utopia_*.rb]
    folders: {state_dir: [buffer, "*.positions", journal.position, running]}
  fluentd-aggregator:
    paths: ["/etc/fluent/{aggregator.conf,tls/node.crt,tls/node.key}"]
    folders: {state_dir: [buffer]}
  haproxy:
    paths: ["/etc/haproxy/{edge.cfg,maps,started.cfg,tls/edge.pem}"]
    folders: {certificates: [edge.pem]}
  log-canary:
    paths: [/run/log-canary, /var/lib/log-canary]
    users: [log-canary]
  marathon:
    paths: ["/etc/marathon/{logback.xml,mesos-secret}", "/opt/marathon{,-*-????????????????,-*-????????????????.new}"]
    users: [marathon]
  mesos-agent:
    paths:
      - /etc/mesos/agent-{acls,credential,http-credentials}.json
      - /etc/mesos/{docker-config.json,executor-key,next-executor-secret,registries,secrets-key}
    users: [mesos]
    folders:
      flags.work_dir: [machine-boot, meta, provisioner, slaves]
      flags.fetcher_cache_dir: []
      flags.docker_store_dir: [layers, staging, storedImages]
    data: [flags.work_dir/volumes]  # Marathon's persistent volumes
  mesos-master:
    paths: ["/etc/mesos/{master-acls.json,master-credentials.json,secrets-key,zk}"]
    users: [mesos]
    folders: {flags.work_dir: [replicated_log]}
  newrelic-infra:
    paths: [/etc/newrelic-infra/integrations.d/utopia-*.yml, /usr/share/keyrings/newrelic-infra.gpg]
    units: [newrelic-infra.service]
  prometheus:
    paths:
      - /etc/prometheus/{node.crt,node.key,operator-password,rules.yml,scrape-password,web.yml}
      - /var/lib/prometheus/metrics2
  rsyslog:
    folders: {state_dir: ["*.qi", "{containers,journal,refused}.0*", imfile-state*, imjournal*]}
  salt:  # `bootstrap` installs it
    signs: [/etc/salt/minion.d/utopia.conf, /opt/saltstack/salt/.stamp]
    paths:
      - /etc/salt/{api-users,master,minion,minion.d/_schedule.conf,minion.d/utopia.conf,pki}
      - /etc/salt/salt-{api,master,minion}
      - /opt/saltstack/salt{,.old}
      - /var/{cache,log}/salt
  utopia-backup:
    backups: ["destination/{config,data,index,keys,locks,snapshots,wal,damaged}"]  # of restic, the archive and repairs
  utopia-registry:
    folders: {data_dir: [docker/registry, pushes.lock]}
  utopia-services:
    folders: {folder: [current, part-utopia-*, python, releases]}
  zookeeper:
    paths: ["/etc/zookeeper/{jvm.options,node.pem,simplelogger.properties}"]
    users: [zookeeper]
    folders: {data_dir: [myid, version-2], log_dir: [version-2]}

# Packages that no setting names, and what the purge of a package leaves. A path that ends with / goes only if empty.
packages:
  containerd: {paths: [/etc/cni/net.d/, /opt/containerd, /var/lib/containerd]}
  dnsmasq-base: {users: [dnsmasq]}
  docker-registry: {users: [docker-registry]}
  docker.io: {paths: [/etc/docker/key.json, /var/lib/docker], users: [docker]}
  fluent-package: {paths: [/var/log/fluent], users: [_fluentd]}
  haproxy: {paths: [/var/lib/haproxy], users: [haproxy]}
  lego: {}
  newrelic-infra: {paths: [/var/db/newrelic-infra]}
  nginx-common: {paths: [/var/www/html/index.nginx-debian.html]}
  nri-elasticsearch: {}
  nri-haproxy: {}
  prometheus: {users: [prometheus]}
  prometheus-alertmanager: {users: [prometheus]}
  prometheus-elasticsearch-exporter: {users: [prometheus]}
  prometheus-node-exporter: {users: [prometheus]}
