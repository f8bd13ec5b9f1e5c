# The Mesos agent. `settings: {mesos-agent: {...}}` of an environment overrides these keys.
ports: '[31000-31999]'  # ports for tasks, if the topology has no resources
operator_login: false  # true: agents also accept the login `operator`. Then each of them has its password
exec: false  # true: teams can run commands in their instances with `utopia exec` (docs/operate/people.md)
# Flags of mesos-agent (`mesos-agent --help`), each rendered as MESOS_<FLAG>. Address, hostname, master, attributes and
# resources come from the topology. The agent chooses `isolation` and cgroups for its machine (agent-environment), unless
# they are set here.
flags:
  work_dir: /var/lib/mesos/agent  # folder of its state
  runtime_dir: /run/mesos  # folder of state that a reboot deletes
  launcher_dir: /usr/lib/utopia-mesos/libexec  # folder of Mesos' helper programs
  fetcher_cache_dir: /var/lib/mesos/agent-fetcher  # folder of cached downloads
  docker_store_dir: /var/lib/mesos/agent-images  # folder of images for the containerizer mesos
  port: 5051  # port of its API
  hostname_lookup: 'false'  # whether its host name comes from DNS
  zk_session_timeout: 10secs  # time until ZooKeeper ends a silent session
  containerizers: docker,mesos  # ways to run tasks, in the order in which they are tried
  launcher: linux  # how the containerizer mesos starts processes
  cgroups_enable_cfs: 'true'  # enforce CPU limits
  cgroups_limit_swap: 'false'  # count swap towards memory limits
  systemd_enable_support: 'false'  # tasks stay in the cgroup of the agent's unit, whose KillMode lets them run on
  docker: /usr/lib/utopia-mesos/libexec/agent-docker  # protects the images of starting tasks from their removal
  docker_kill_orphans: 'true'  # remove containers of Mesos that belong to no known task
  docker_remove_delay: 10mins  # stopped containers need disk space; the log shipper has read their lines by then
  executor_registration_timeout: 10mins  # time for an executor to start, with the time to pull an image
  executor_reregistration_timeout: 5secs  # time for an executor to reconnect after a restart of the agent
  executor_shutdown_grace_period: 10secs  # time for an executor to stop
  # Tasks keep running while the agent restarts. It accepts additional resources and attributes.
  recover: reconnect
  recovery_timeout: 15mins  # time without an agent until its tasks stop
  strict: 'true'  # an error in the stored state stops the agent's start
  reconfiguration_policy: additive  # which changes of resources and attributes a restart accepts
  gc_delay: 2days  # longest time that folders of finished tasks stay
  gc_disk_headroom: 0.1  # share of the disk to keep free by deleting such folders earlier
  disk_watch_interval: 1mins  # time between two checks of the disk
  logging_level: INFO  # least severity that is logged
  credential: file:///etc/mesos/agent-credential.json  # its login at the masters
  http_credentials: file:///etc/mesos/agent-http-credentials.json  # the logins of its API
  acls: file:///etc/mesos/agent-acls.json  # what each login may do
  authenticate_http_readonly: 'true'  # reading over HTTP needs a login
  authenticate_http_readwrite: 'true'  # changes over HTTP need a login
  authenticate_http_executors: 'true'  # executors need a token
  jwt_secret_key: file:///etc/mesos/executor-key  # the key that signs tokens of executors
