# Prometheus collects and stores the metrics of all nodes, and evaluates the alert rules.
packages: [prometheus]  # Debian packages to install
interval: 15s  # between two queries of a node, and between two evaluations of the rules
kept: 15d  # age at which metrics are deleted
kept_size: 2GB  # the oldest metrics are deleted at either limit
upgrade_hours: 0  # longest time between two runs of `bootstrap upgrade --scheduled`, or 0 without a schedule
# Local machines only: how long a problem must last before it becomes an alert, instead of the time in each rule.
lab_alert_after: ''
# An alert starts at these limits.
limits:
  disk_free_share: 0.15  # free share of a file system
  certificate_days: 21  # days until a certificate expires
  update_days: 8  # days that a security update has waited; a weekly upgrade stays below
  memory_free_share: 0.05  # available share of a node's memory
  app_memory_share: 0.95  # used share of an instance's memory limit
  app_throttled_share: 0.5  # share of time in which the CPU limit slows an application
  edge_error_share: 0.05  # share of failed requests at the edge
  heap_share: 0.9  # of Elasticsearch, if garbage collection does not free it
  snapshot_hours: 48  # since the newest complete snapshot, if snapshots are configured
  canary_seconds: 600  # since the newest test line of a node, which writes one per minute
