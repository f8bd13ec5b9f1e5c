# CONTRIBUTING.md, "Add a component", explains these keys.
shared:
  replaced: [/etc/prometheus/prometheus.yml]
  units: [prometheus]
  folder: /etc/prometheus
footprint:
  paths:
    - /etc/prometheus/{hosts.json,node.crt,node.key,operator-password,rules.yml,scrape-password,web.yml}
    - /var/lib/prometheus/metrics2
packages:
  prometheus: {users: [prometheus]}
free_settings: >-
  packages interval kept kept_size upgrade_hours lab_alert_after limits.disk_free_share limits.certificate_days
  limits.memory_free_share limits.app_memory_share limits.app_throttled_share limits.edge_error_share
  limits.heap_share limits.snapshot_hours limits.canary_seconds limits.update_days
