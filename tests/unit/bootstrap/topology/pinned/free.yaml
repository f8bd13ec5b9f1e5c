---
# Settings that a run can change as a whole. Before you add one, ask: does anything on a disk, in ZooKeeper or in a
# running container contain its value, or is it found by it? Then it belongs into bootstrap/topology/pinned/table.py.
access-log: >-
  buffer_megabytes sample
alertmanager: >-
  packages heartbeat config.route.receiver config.route.group_by config.route.group_wait config.route.group_interval
  config.route.repeat_interval config.route.routes config.receivers config.inhibit_rules
artifact-server: >-
  packages certificate key salt_api_port
bamboo: >-
  open_files reporting_delay default_routes ignored_labels
base: >-
  packages apt_proxy apt_sources apt_from_admin journal_max_use journal_retention open_files
  sysctl.net.ipv4.ip_forward sysctl.net.core.somaxconn sysctl.net.ipv4.conf.all.rp_filter sysctl_host.vm.max_map_count
  sysctl_host.vm.swappiness sysctl_host.vm.overcommit_memory sysctl_host.kernel.panic time_servers
container-names: >-
  packages edge_names_port
docker: >-
  packages packages_of.trixie images.unused_days images.free_percent images.keep registries config.live-restore
  config.init-path config.exec-opts config.log-driver config.log-opts.max-size config.log-opts.max-file
  config.log-opts.env
edge-address: >-
  address packages
elasticsearch: >-
  packages java heap java_options log_dir uid gid ready_timeout lab_pretend_open_files
  config.action.destructive_requires_name config.cluster.routing.allocation.disk.watermark.low
  config.cluster.routing.allocation.disk.watermark.high config.cluster.routing.allocation.disk.watermark.flood_stage
  config.node.store.allow_mmap snapshots.type snapshots.settings snapshots.keep snapshots.wait index.shards
  index.replicas index.refresh_interval index.fields
elasticsearch-exporter: >-
  packages flags
elasticsearch-retention: >-
  days disk_share keep every
firewall: >-
  enabled except packages operators ssh_only open container_interfaces forward metadata metadata_v6
fluent-package: >-
  version repository key_files key_fingerprints
fluentd: >-
  buffer_megabytes overflow_action chunk_megabytes flush_seconds trace_heads trace_seconds memory aggregators
  aggregators_ca
fluentd-aggregator: >-
  buffer_megabytes overflow_action chunk_megabytes flush_seconds flush_threads memory
haproxy: >-
  packages open_files max_connections hard_stop_after stats_port ipv6 trusted_proxies
java: >-
  package
log-canary: >-
  seconds rescue_megabytes
marathon: >-
  open_files java java_options heap native_library libprocess_port flags.framework_name flags.failover_timeout
  flags.enable_features flags.mesos_user flags.task_launch_timeout flags.task_launch_confirm_timeout
  flags.zk_session_timeout flags.zk_max_versions flags.max_running_deployments flags.local_port_min
  flags.local_port_max flags.reconciliation_interval
mesos: >-
  package packages
mesos-agent: >-
  ports operator_login exec flags.runtime_dir flags.launcher_dir flags.fetcher_cache_dir flags.docker_store_dir
  flags.port flags.hostname_lookup flags.zk_session_timeout flags.containerizers flags.launcher
  flags.cgroups_enable_cfs flags.cgroups_limit_swap flags.systemd_enable_support flags.docker
  flags.docker_kill_orphans flags.docker_remove_delay flags.executor_registration_timeout
  flags.executor_reregistration_timeout flags.executor_shutdown_grace_period flags.recover flags.recovery_timeout
  flags.strict flags.reconfiguration_policy flags.gc_delay flags.gc_disk_headroom flags.disk_watch_interval
  flags.logging_level flags.credential flags.http_credentials flags.acls flags.authenticate_http_readonly
  flags.authenticate_http_readwrite flags.authenticate_http_executors flags.jwt_secret_key
mesos-master: >-
  flags.port flags.hostname_lookup flags.registry_fetch_timeout flags.registry_store_timeout flags.zk_session_timeout
  flags.agent_ping_timeout flags.max_agent_ping_timeouts flags.agent_reregister_timeout flags.agent_removal_rate_limit
  flags.recovery_agent_removal_limit flags.offer_timeout flags.allocation_interval flags.max_completed_frameworks
  flags.max_completed_tasks_per_framework flags.logging_level flags.root_submissions flags.authenticate_agents
  flags.authenticate_frameworks flags.authenticate_http_frameworks flags.authenticate_http_readonly
  flags.authenticate_http_readwrite flags.http_framework_authenticators flags.credentials flags.acls
newrelic-infra: >-
  repository suite key_fingerprint version status_port proxy config.log.level config.enable_process_metrics
  config.features.docker_enabled attributes
node-exporter: >-
  packages flags.collector.filesystem.mount-points-exclude flags.collector.netclass.ignored-devices
  flags.collector.netdev.device-exclude
prometheus: >-
  packages interval kept kept_size lab_alert_after limits.disk_free_share limits.certificate_days
  limits.memory_free_share limits.app_memory_share limits.app_throttled_share limits.edge_error_share
  limits.heap_share limits.snapshot_hours limits.canary_seconds
registry-garbage: >-
  at
rsyslog: >-
  packages buffer_megabytes buffer_file_kilobytes batch memory statistics_seconds trace_heads trace_seconds
utopia-backup: >-
  packages destination every keep.last keep.daily keep.weekly keep.monthly keep.application log_index host_key ca
  region bucket_lookup read_back
utopia-console: >-
  login private_teams webhooks webhooks_ca
utopia-exporter: >-
  statistics
utopia-links: >-
  closed except packages
utopia-registry: >-
  packages keep_days uid gid
utopia-router: >-
  open_files certificates acme.server acme.email acme.ca acme.key_id acme.domains
  config.api_plain_http config.default_routes
  config.groups config.service_ports config.tcp_ports config.domains config.resync_seconds config.drain_seconds
  config.reload_seconds config.old_processes_megabytes config.spare_backends config.spare_slots
  config.check_milliseconds config.certificates_dir config.haproxy_binary config.haproxy_user config.haproxy_chroot
  config.maps_dir config.runtime_socket config.master_socket config.state_file config.stats_port config.syslog_address
  config.template config.hard_stop_after config.coalesce_milliseconds config.maxconn config.fixed_routes
  config.cut_old_connections config.redirect_ports config.public_names
utopia-scheduler: >-
  open_files config.framework_name config.failover_timeout config.disable_http config.seal_variables
  config.lenient_definitions config.mesos_role config.mesos_user config.policy./.users config.policy./.host_paths
  config.policy./.host_network config.policy./.parameters config.policy./.privileged config.policy./.new_privileges
  config.policy./.processes config.policy./.disk config.zk_session_timeout config.max_running_deployments
  config.local_port_min config.local_port_max config.reconciliation_interval config.kill_drain_seconds
  config.http_realm config.http_compression config.http_max_concurrent_requests config.access_control_allow_origin
  config.webui_url config.leader_proxy_connection_timeout config.leader_proxy_read_timeout
  config.leader_proxy_max_open_connections config.logging_level config.mesos_leader_ui_url config.mesos_bridge_name
  config.mesos_heartbeat_failure_threshold config.default_network_name config.env_vars_prefix
  config.new_relic_license_file config.new_relic_labels config.zk_connection_timeout config.zk_max_versions
  config.zk_max_node_size config.max_apps config.max_instances_per_offer config.decline_offer_duration
  config.min_revive_offers_interval config.draining_seconds config.task_launch_timeout
  config.task_launch_confirm_timeout config.max_concurrent_marathon_health_checks config.enable_features
  config.edge_patience_seconds config.edge_login config.drain_login config.policy config.allow_privileged
  config.agent_proof_port
  config.advertise_port
utopia-services: >-
  packages folder kept logins
wireguard: >-
  enabled mtu packages
zookeeper: >-
  packages heap open_top java_options config.tickTime config.initLimit config.syncLimit config.serverCnxnFactory
  config.ssl.clientAuth config.maxClientCnxns config.autopurge.snapRetainCount config.autopurge.purgeInterval
  config.4lw.commands.whitelist config.admin.enableServer config.tcpKeepAlive config.standaloneEnabled
  config.reconfigEnabled config.quorumListenOnAllIPs
