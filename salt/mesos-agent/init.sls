include:
  - mesos-agent.config
  - mesos-agent.registries
  - mesos-agent.executor-key
  - mesos-agent.data
  - mesos-agent.kept
  - mesos-agent.service
