# The provider utopia-scheduler of the role marathon.
# `settings: {utopia-scheduler: {...}}` of an environment overrides these keys.
open_files: 65536  # limit of open files of the service
# Settings of the scheduler, with the names of Marathon's flags. The others come from the topology.
config:
  framework_name: marathon  # name under which it registers with Mesos
  failover_timeout: 604800  # seconds without a scheduler until Mesos stops all tasks
  disable_http: true  # write false for old clients of the API that do not speak TLS
  seal_variables: true  # `env` of containers is encrypted on its way to the agent, as secrets always are
  lenient_definitions: false  # true in environments that releases up to 0.2.0 created: it accepts what they accepted
  mesos_role: '*'  # the Mesos role whose resources it uses
  mesos_user: nobody  # user of tasks without a user of their own
  # What applications may do on their hosts, by group: `/` is for all.
  policy:
    /:
      users: []
      host_paths: []
      host_network: false
      parameters: []
      privileged: false
      new_privileges: false
      processes: 4096
      disk: 10240  # MB, for applications without a `disk` of their own
  zk_session_timeout: 10000  # milliseconds until ZooKeeper ends a silent session
  max_running_deployments: 100  # most deployments at once
  local_port_min: 10000  # lowest service port that is assigned
  local_port_max: 20000  # highest service port that is assigned
  reconciliation_interval: 600000  # milliseconds between two comparisons of all tasks with Mesos
  kill_drain_seconds: 3  # time between the event for routers and the signal to the task
