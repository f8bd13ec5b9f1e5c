# The Mesos master. `settings: {mesos-master: {...}}` of an environment overrides these keys.
# Flags of mesos-master (`mesos-master --help`), each rendered as MESOS_<FLAG>. Address, hostname, cluster name and
# quorum come from the topology.
flags:  # by name, without the leading dashes
  work_dir: /var/lib/mesos/master  # folder of its state
  port: 5050  # port of its API
  hostname_lookup: 'false'  # whether its host name comes from DNS
  registry: replicated_log  # where the list of agents is stored
  registry_fetch_timeout: 1mins  # time limit for reading that list
  registry_store_timeout: 1mins  # time limit for writing that list
  zk: file:///etc/mesos/zk  # address and login of ZooKeeper
  zk_session_timeout: 10secs  # time until ZooKeeper ends a silent session
  # An agent is unreachable after the product of both, 25 s, and up to one more ping. Then its instances are replaced.
  # This must be longer than a ZooKeeper session, so that agents sit out a change of the leading master.
  agent_ping_timeout: 5secs
  max_agent_ping_timeouts: 5  # unanswered pings until an agent is unreachable
  agent_reregister_timeout: 10mins  # time for agents to reach a new leader
  # After a network split, remove agents slowly, so that an operator can act.
  agent_removal_rate_limit: 100/1mins
  recovery_agent_removal_limit: 100%  # share of agents that a new leader may remove
  offer_timeout: 2mins  # time until an unanswered offer is withdrawn
  allocation_interval: 1secs  # time between two rounds of offers
  max_completed_frameworks: 50  # finished frameworks that it remembers
  max_completed_tasks_per_framework: 200  # limits the size of /state
  logging_level: INFO  # least severity that is logged
  root_submissions: 'true'  # frameworks may register as the user root
  authenticate_agents: 'true'  # agents need a login
  authenticate_frameworks: 'true'  # frameworks that use libmesos need a login
  authenticate_http_frameworks: 'true'  # frameworks that use HTTP need a login
  authenticate_http_readonly: 'true'  # reading over HTTP needs a login
  authenticate_http_readwrite: 'true'  # changes over HTTP need a login
  http_framework_authenticators: basic  # how such frameworks log in
  credentials: file:///etc/mesos/master-credentials.json  # the logins that it accepts
  acls: file:///etc/mesos/master-acls.json  # what each login may do
