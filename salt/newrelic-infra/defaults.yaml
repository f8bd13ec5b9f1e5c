# The provider newrelic of the role monitoring: New Relic's agent, from its apt repository or your mirror of it.
# Fill in the empty keys from New Relic's own pages (docs/operate/providers.md). A run reports missing ones before it installs anything.
repository: https://download.newrelic.com/infrastructure_agent/linux/apt  # the apt repository, or your mirror of it
suite: ''  # suite of the repository; '': the node's Debian release
key_fingerprint: ''  # fingerprint of the key that signs the repository: 40 hexadecimal digits
version: ''  # version of newrelic-infra, as `apt-cache policy` shows it; '': the newest one at the first run
status_port: 8003  # port of the agent's status, on loopback
proxy: ''  # http://HOST:PORT, if nodes have no direct access to the internet
# newrelic-infra.yml, in addition to the licence key and the attributes of the node.
config:
  log: {level: info}  # the agent's own log
  enable_process_metrics: false  # send metrics of each process
  features: {docker_enabled: false}  # the integration for Docker reads it already
attributes: {}  # additional custom_attributes
