include:
  - mesos-agent.config
  - mesos-agent.data
  - mesos-agent.service
