# CONTRIBUTING.md, "Add a component", explains these keys.
shared:
  replaced: [/etc/alertmanager/alertmanager.yml]
  units: [alertmanager, prometheus-alertmanager]
  folder: /etc/alertmanager
footprint:
  paths: ["/etc/alertmanager/{alertmanager.yml,gossip.yml,node.crt,node.key,web.yml}", /var/lib/alertmanager]
packages:
  prometheus-alertmanager: {users: [prometheus]}
free_settings: >-
  packages heartbeat config.route.receiver config.route.group_by config.route.group_wait config.route.group_interval
  config.route.repeat_interval config.route.routes config.receivers config.inhibit_rules
