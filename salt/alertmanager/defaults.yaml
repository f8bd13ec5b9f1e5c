# Who gets alerts. By default no one: the page `alerts` and `bootstrap status` show them.
packages: [prometheus-alertmanager]  # Debian packages to install
heartbeat: false  # whether it calls the URL in the secret given-heartbeat-url every minute, so that an outside monitor notices its end
# alertmanager.yml. Add your receivers; docs/operate/monitoring.md has examples. Write passwords into files.
config:
  route:  # which receiver gets an alert, and how often
    receiver: nobody
    group_by: [alertname, node]
    group_wait: 10s
    group_interval: 5m
    repeat_interval: 4h
    routes: []
  receivers: [{name: nobody}]  # where alerts can be sent
  inhibit_rules:  # alerts that hide others
    # A missing machine explains all of its other alerts.
    - source_matchers: [alertname="NodeDown"]
      target_matchers: [alertname!="NodeDown"]
      equal: [node]
