# The provider marathon of the role marathon.
# `settings: {marathon: {...}}` of an environment overrides these keys.
open_files: 65536  # limit of open files of the service
java: /usr/bin/java  # path of Java 11 or newer, with the module jdk.compiler; 17 needs the options below
java_options:  # options of the Java runtime
  - --add-opens=java.base/java.lang=ALL-UNNAMED
  - --add-opens=java.base/java.util=ALL-UNNAMED
  - --add-opens=java.base/java.nio=ALL-UNNAMED
heap: ''  # size of the Java heap, such as 1536m; '': a quarter of the memory, between 768m and 4096m
# Optional: a libmesos 1.11 with its functions for Java. On a node that has this file, Marathon uses it instead of our link
# to Mesos' HTTP API.
native_library: /usr/lib/libmesos.so
libprocess_port: 15101  # the port to which the leading master connects, only with `native_library`
# Flags of Marathon 1.11; true and false are switches. Addresses, port, ZooKeeper and logins come from the topology.
flags:
  framework_name: marathon  # name under which it registers with Mesos
  failover_timeout: 604800  # seconds without a Marathon until Mesos stops all tasks
  checkpoint: true  # tasks survive a restart of their agent
  enable_features: task_killing  # optional features, with commas between
  mesos_user: root  # user of tasks without one of their own
  task_launch_timeout: 600000  # milliseconds until a task must run, with the time to pull an image
  task_launch_confirm_timeout: 600000  # milliseconds until Mesos must confirm a launch
  zk_session_timeout: 10000  # milliseconds until ZooKeeper ends a silent session
  zk_max_versions: 25  # stored versions of each application
  max_running_deployments: 100  # most deployments at once
  local_port_min: 10000  # lowest service port that is assigned
  local_port_max: 20000  # highest service port that is assigned
  reconciliation_interval: 600000  # milliseconds between two comparisons of all tasks with Mesos
