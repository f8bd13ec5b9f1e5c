# managed by Salt - edit salt/prometheus/files/rules.yml.jinja
groups:
- name: nodes
  rules:
  - alert: NodeDown
    for: 15s
    labels: {severity: critical}
    annotations:
      summary: "{{ $labels.node }} is dead, hangs or is cut off{{ with $labels.stopped }}. No other host has its roles {{ . }}{{ end }}{{ range printf `max by (app, kind) ((utopia_app_data{host=%[1]q} or (last_over_time(utopia_app_data{host=%[1]q}[10m]) unless on () utopia_runs_active_gauge)))` $labels.node | query | sortByLabel \"app\" }}. The {{ .Labels.kind }} {{ .Labels.app }} is down with its data{{ end }}"
      runbook: "bootstrap status --env prod; start the machine again. If it is lost{{ range printf `max by (app, kind) ((utopia_app_data{host=%[1]q} or (last_over_time(utopia_app_data{host=%[1]q}[10m]) unless on () utopia_runs_active_gauge)))` $labels.node | query | sortByLabel \"app\" }}{{ if eq .Labels.kind \"database\" }}; utopia database restore {{ .Labels.app }} --at latest --to HOST{{ else }}; utopia data restore --app {{ .Labels.app }} --to HOST{{ end }}{{ end }}; bootstrap node replace --env prod {{ $labels.node }} --address NEW_ADDRESS"
      routine: an operation can cause this
    expr: >-
      ((max by (node, stopped) (label_replace((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1)), "node", "$1", "host", "(.+)")) and on (node) up{job="utopia"} == 0) unless on () (count((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) > 15.0)) unless on () (utopia_operation_active or last_over_time(utopia_operation_active[45s])) == 1
      or ((max by (node, stopped) (label_replace((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1)), "node", "$1", "host", "(.+)")) and on (node) up{job="utopia"} == 0) unless on () (count((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) > 15.0)) and ignoring (alertname, alertstate, severity) (ALERTS{alertname="NodeDown",alertstate="firing"}
      or count_over_time((0 * ((max by (node, stopped) (label_replace((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1)), "node", "$1", "host", "(.+)")) and on (node) up{job="utopia"} == 0) unless on () (count((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) > 15.0)) and on () (utopia_operation_active or last_over_time(utopia_operation_active[45s])) == 1)[30m:1m]) >= 30)
  - alert: NodesUnreachable
    for: 15s
    labels: {severity: critical}
    annotations:
      summary: "{{ $labels.node }} cannot reach {{ printf \"%.0f\" $value }} of the 29 other hosts"
      runbook: "either it is cut off, or most hosts are dead: bootstrap status --env prod. Repair the network or start the machines, and replace none yet"
      routine: an operation can cause this
    expr: >-
      (count by (node) ((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) and on () (count((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) > 15.0)) unless on () (utopia_operation_active or last_over_time(utopia_operation_active[45s])) == 1
      or (count by (node) ((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) and on () (count((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) > 15.0)) and ignoring (alertname, alertstate, severity) (ALERTS{alertname="NodesUnreachable",alertstate="firing"}
      or count_over_time((0 * (count by (node) ((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) and on () (count((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) > 15.0)) and on () (utopia_operation_active or last_over_time(utopia_operation_active[45s])) == 1)[30m:1m]) >= 30)
  - alert: NoMetrics
    for: 2m
    labels: {severity: critical}
    annotations:
      summary: "{{ $labels.node }} sends no metrics"
      runbook: "bootstrap status --env prod shows whether the host hangs; then bootstrap ssh --env prod {{ $labels.node }} -- journalctl -u utopia-exporter"
      routine: an operation can cause this
    expr: >-
      ((up{job="utopia"} == 0 unless on (node) label_replace((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1)), "node", "$1", "host", "(.+)")) unless on () (count((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) > 15.0)) unless on () last_over_time(utopia_operation_running[5m]) == 1
      or ((up{job="utopia"} == 0 unless on (node) label_replace((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1)), "node", "$1", "host", "(.+)")) unless on () (count((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) > 15.0)) and ignoring (alertname, alertstate, severity) (ALERTS{alertname="NoMetrics",alertstate="firing"}
      or count_over_time((0 * ((up{job="utopia"} == 0 unless on (node) label_replace((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1)), "node", "$1", "host", "(.+)")) unless on () (count((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) > 15.0)) and on () last_over_time(utopia_operation_running[5m]) == 1)[30m:1m]) >= 30)
  - alert: PartDown
    for: 2m
    labels: {severity: critical}
    annotations:
      summary: "{{ $labels.part }} of {{ $labels.node }} does not answer"
      runbook: "bootstrap ssh --env prod {{ $labels.node }} -- journalctl -n 50 -u utopia-exporter has the reason; bootstrap cluster --env prod starts stopped services"
      routine: an operation can cause this
    expr: >-
      ((utopia_part_up == 0 unless max_over_time(utopia_part_up{part="containers"}[10m]) == 1 or
      (label_replace(up{job!~"utopia"} == 0, "part", "/$1", "job", "(.+)") unless on (node) up{job="utopia"} == 0)) unless on () (count((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) > 15.0) unless on () (utopia_host_silent{node="control-1",stopped=~"(.* )?(zookeeper|mesos-master|marathon|elasticsearch)(,.*)?"} or (last_over_time(utopia_host_silent{node="control-1",stopped=~"(.* )?(zookeeper|mesos-master|marathon|elasticsearch)(,.*)?"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) unless on () last_over_time(utopia_operation_running[5m]) == 1
      or ((utopia_part_up == 0 unless max_over_time(utopia_part_up{part="containers"}[10m]) == 1 or
      (label_replace(up{job!~"utopia"} == 0, "part", "/$1", "job", "(.+)") unless on (node) up{job="utopia"} == 0)) unless on () (count((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) > 15.0) unless on () (utopia_host_silent{node="control-1",stopped=~"(.* )?(zookeeper|mesos-master|marathon|elasticsearch)(,.*)?"} or (last_over_time(utopia_host_silent{node="control-1",stopped=~"(.* )?(zookeeper|mesos-master|marathon|elasticsearch)(,.*)?"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) and ignoring (alertname, alertstate, severity) (ALERTS{alertname="PartDown",alertstate="firing"}
      or count_over_time((0 * ((utopia_part_up == 0 unless max_over_time(utopia_part_up{part="containers"}[10m]) == 1 or
      (label_replace(up{job!~"utopia"} == 0, "part", "/$1", "job", "(.+)") unless on (node) up{job="utopia"} == 0)) unless on () (count((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) > 15.0) unless on () (utopia_host_silent{node="control-1",stopped=~"(.* )?(zookeeper|mesos-master|marathon|elasticsearch)(,.*)?"} or (last_over_time(utopia_host_silent{node="control-1",stopped=~"(.* )?(zookeeper|mesos-master|marathon|elasticsearch)(,.*)?"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) and on () last_over_time(utopia_operation_running[5m]) == 1)[30m:1m]) >= 30)
  - alert: AlertmanagersSplit
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: "the two Alertmanagers do not reach each other, so alerts arrive twice"
      runbook: "open port 9094 between their nodes; bootstrap verify --env prod shows what each of them sees"
      routine: an operation can cause this
    expr: >-
      ((min(alertmanager_cluster_members) < 2 unless on () up{job="alertmanager"} == 0) unless on () (count((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) > 15.0)) unless on () last_over_time(utopia_operation_running[5m]) == 1
      or ((min(alertmanager_cluster_members) < 2 unless on () up{job="alertmanager"} == 0) unless on () (count((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) > 15.0)) and ignoring (alertname, alertstate, severity) (ALERTS{alertname="AlertmanagersSplit",alertstate="firing"}
      or count_over_time((0 * ((min(alertmanager_cluster_members) < 2 unless on () up{job="alertmanager"} == 0) unless on () (count((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) > 15.0)) and on () last_over_time(utopia_operation_running[5m]) == 1)[30m:1m]) >= 30)
  - alert: NodeProofFails
    for: 1m
    labels: {severity: warning}
    annotations:
      summary: "{{ $labels.node }} fails the step {{ $labels.step }} of its proof"
      runbook: "bootstrap status --env prod has the reason; bootstrap cluster --env prod repairs it, or says how"
      routine: an operation can cause this
    expr: >-
      ((utopia_proof_step_failed == 1) unless on () (count((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) > 15.0) unless on () (utopia_host_silent{node="control-1",stopped=~"(.* )?(registry|ingress)(,.*)?"} or (last_over_time(utopia_host_silent{node="control-1",stopped=~"(.* )?(registry|ingress)(,.*)?"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) unless on () last_over_time(utopia_operation_running[5m]) == 1
      or ((utopia_proof_step_failed == 1) unless on () (count((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) > 15.0) unless on () (utopia_host_silent{node="control-1",stopped=~"(.* )?(registry|ingress)(,.*)?"} or (last_over_time(utopia_host_silent{node="control-1",stopped=~"(.* )?(registry|ingress)(,.*)?"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) and ignoring (alertname, alertstate, severity) (ALERTS{alertname="NodeProofFails",alertstate="firing"}
      or count_over_time((0 * ((utopia_proof_step_failed == 1) unless on () (count((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) > 15.0) unless on () (utopia_host_silent{node="control-1",stopped=~"(.* )?(registry|ingress)(,.*)?"} or (last_over_time(utopia_host_silent{node="control-1",stopped=~"(.* )?(registry|ingress)(,.*)?"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) and on () last_over_time(utopia_operation_running[5m]) == 1)[30m:1m]) >= 30)
  - alert: DiskFilling
    for: 5m
    labels: {severity: critical}
    annotations:
      summary: "a disk of {{ $labels.node }} has {{ humanizePercentage $value }} of its space free"
      runbook: "bootstrap ssh --env prod {{ $labels.node }} -- du -xh --max-depth=3 /var/lib | sort -h; images: docker system df, and journalctl -u docker-images lists removed ones; ZooKeeper: autopurge.purgeInterval must not be 0; Elasticsearch: journalctl -u elasticsearch-retention lists deleted indices"
    expr: >-
      min by (node, device) (node_filesystem_avail_bytes{fstype!~"tmpfs|ramfs|squashfs"} / node_filesystem_size_bytes{fstype!~"tmpfs|ramfs|squashfs"}) < 0.15
  - alert: MemoryLow
    for: 10m
    labels: {severity: warning}
    annotations:
      summary: "{{ $labels.node }} has {{ humanizePercentage $value }} of its memory free"
      runbook: "bootstrap ssh --env prod {{ $labels.node }} -- ps aux --sort=-rss; reserve memory for the host in `resources` of the agents"
    expr: >-
      node_memory_MemAvailable_bytes / node_memory_MemTotal_bytes < 0.05
  - alert: ClockOff
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: "the clock of {{ $labels.node }} is {{ printf \"%.3g\" $value }} s wrong"
      runbook: "bootstrap ssh --env prod {{ $labels.node }} -- chronyc tracking; sessions and leases depend on the time"
    expr: >-
      abs(timestamp(node_time_seconds) - node_time_seconds) > 5
  - alert: OwnNameWrong
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: "the name of {{ $labels.node }} does not resolve to its address there"
      runbook: "bootstrap ssh --env prod {{ $labels.node }} -- getent ahostsv4 {{ $labels.node }}; if /etc/hosts has a line 127.0.1.1, bootstrap cluster --env prod writes the file again. Start no services there before"
    expr: >-
      utopia_own_name_right == 0
  - alert: UnitFailed
    for: 10m
    labels: {severity: warning}
    annotations:
      summary: "{{ $labels.unit }} failed on {{ $labels.node }}"
      runbook: "bootstrap ssh --env prod {{ $labels.node }} -- journalctl -n 50 -u {{ $labels.unit }}"
    expr: >-
      utopia_unit_failed == 1
  - alert: RestartDue
    for: 1h
    labels: {severity: warning}
    annotations:
      summary: "{{ $labels.service }} of {{ $labels.node }} still runs with old files"
      runbook: "bootstrap cluster --env prod continues the interrupted restarts"
    expr: >-
      utopia_restart_due_seconds > 0 unless on () last_over_time(utopia_operation_running[5m]) == 1
  - alert: UpgradeStopped
    for: 15m
    labels: {severity: warning}
    annotations:
      summary: "the last scheduled upgrade failed or was killed"
      runbook: "the log of its timer or pipeline has the reason; then bootstrap upgrade --env prod --judge"
    expr: >-
      max(utopia_upgrade_unfinished) == 1 unless on () last_over_time(utopia_operation_running[5m]) == 1
  - alert: UpgradeLeftNode
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: "the scheduled upgrade could not update or reboot {{ $labels.node }}"
      runbook: "bootstrap upgrade --env prod --preview shows why; then bootstrap upgrade --env prod --judge, with the downtime that you accept"
    expr: >-
      max by (node) (label_replace(utopia_upgrade_left, "node", "$1", "left", "(.+)"))
  - alert: CertificateEnds
    for: 10m
    labels: {severity: warning}
    annotations:
      summary: "the certificate at port {{ $labels.port }} of {{ $labels.node }} expires in {{ humanizeDuration $value }}"
      runbook: "bootstrap cluster --env prod issues a new one"
    expr: >-
      utopia_certificate_ends_seconds - time() < 21 * 86400
  - alert: CaEnds
    for: 10m
    labels: {severity: warning}
    annotations:
      summary: "the CA of this environment expires in {{ humanizeDuration $value }}"
      runbook: "bootstrap rotate --env prod ca; then give the new CA to developers and CI"
    expr: >-
      max(utopia_ca_ends_seconds) - time() < 180 * 86400
  - alert: EdgeCertificateEnds
    for: 10m
    labels: {severity: warning}
    annotations:
      summary: "the certificate {{ $labels.name }} ({{ $labels.source }} {{ $labels.team }}) expires in {{ humanizeDuration $value }}"
      runbook: "a team: utopia certificate add FILE; operators: replace the secret given-certificate-NAME, then bootstrap cluster --env prod"
    expr: >-
      min by (source, team, name) (utopia_router_certificate_ends_seconds{source!="acme"}) - time() < 21 * 86400 > 0
  - alert: EdgeCertificateExpired
    for: 1m
    labels: {severity: critical}
    annotations:
      summary: "the certificate {{ $labels.name }} ({{ $labels.source }} {{ $labels.team }}) has expired, and browsers reject its host names"
      runbook: "a team: utopia certificate add FILE; operators: replace the secret given-certificate-NAME, then bootstrap cluster --env prod"
    expr: >-
      min by (source, team, name) (utopia_router_certificate_ends_seconds) <= time()
  - alert: AcmeFails
    for: 1h
    labels: {severity: warning}
    annotations:
      summary: "the edges get no certificate for {{ $labels.name }} by ACME"
      runbook: "utopia why -a TEAM/NAME, or GET /api/problems of the router, has the cause; the old certificate stays until its end"
    expr: >-
      max by (name) (utopia_router_acme_failures) > 0
  - alert: CertificateInvalid
    for: 5m
    labels: {severity: critical}
    annotations:
      summary: "the certificate at port {{ $labels.port }} of {{ $labels.node }} has expired, or is from another CA"
      runbook: "bootstrap cluster --env prod issues a new one"
      routine: an operation can cause this
    expr: >-
      ((utopia_certificate_valid == 0) unless on () (count((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) > 15.0)) unless on () last_over_time(utopia_operation_running[5m]) == 1
      or ((utopia_certificate_valid == 0) unless on () (count((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) > 15.0)) and ignoring (alertname, alertstate, severity) (ALERTS{alertname="CertificateInvalid",alertstate="firing"}
      or count_over_time((0 * ((utopia_certificate_valid == 0) unless on () (count((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) > 15.0)) and on () last_over_time(utopia_operation_running[5m]) == 1)[30m:1m]) >= 30)
- name: hosts
  rules:
  - alert: SecurityUpdatesDue
    for: 10m
    labels: {severity: warning}
    annotations:
      summary: "security updates have waited on {{ $labels.node }} for {{ humanizeDuration $value }}"
      runbook: "bootstrap status --env prod names them; bootstrap upgrade --env prod installs them"
    expr: >-
      utopia_security_updates_seconds{of="host"} > 8 * 86400
  - alert: BaseImageOld
    for: 10m
    labels: {severity: warning}
    annotations:
      summary: "the image base/debian has lacked security updates for {{ humanizeDuration $value }}"
      runbook: "bootstrap upgrade --env prod builds it again; applications get the fixes with their next build"
    expr: >-
      utopia_security_updates_seconds{of="image"} > 8 * 86400
  - alert: UpdatesUnknown
    for: 85m
    labels: {severity: warning}
    annotations:
      summary: "{{ $labels.node }} could not count the security updates of its {{ $labels.of }} for {{ humanizeDuration $value }}"
      runbook: "bootstrap status --env prod has the reason; then bootstrap ssh --env prod {{ $labels.node }} -- systemctl start utopia-pending"
    expr: >-
      utopia_updates_unchecked_seconds > 2 * 86400
  - alert: RebootDue
    for: 10m
    labels: {severity: warning}
    annotations:
      summary: "a reboot of {{ $labels.node }} has been due for {{ humanizeDuration $value }}"
      runbook: "bootstrap status --env prod has the reason and the command"
    expr: >-
      utopia_reboot_due_seconds > 2 * 86400
  - alert: RaidDegraded
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: "the software RAID {{ $labels.device }} of {{ $labels.node }} has a missing or failed disk"
      runbook: "bootstrap ssh --env prod {{ $labels.node }} -- cat /proc/mdstat; replace the disk, and add the new one with mdadm"
    expr: >-
      max by (node, device) (node_md_disks{state="failed"} > 0
      or (node_md_disks_required > ignoring (state) node_md_disks{state="active"} unless ignoring (state) node_md_state{state="recovering"} == 1))
- name: coordination
  rules:
  - alert: ZooKeeperNoLeader
    for: 1m
    labels: {severity: critical}
    annotations:
      summary: "ZooKeeper has {{ printf \"%.0f\" $value }} leaders"
      runbook: "bootstrap status --env prod; more than one: ids or member lists differ. Compare `conf` of the members, and restart none of them"
      routine: an operation can cause this
    expr: >-
      ((sum(zookeeper_server_state{state=~"leader|standalone"}) > 1 or (sum(zookeeper_server_state) or vector(0)) == 0) unless on () (count((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) > 15.0) unless on () (utopia_host_silent{node="control-1",stopped=~"(.* )?(zookeeper)(,.*)?"} or (last_over_time(utopia_host_silent{node="control-1",stopped=~"(.* )?(zookeeper)(,.*)?"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) unless on () last_over_time(utopia_operation_running[5m]) == 1
      or ((sum(zookeeper_server_state{state=~"leader|standalone"}) > 1 or (sum(zookeeper_server_state) or vector(0)) == 0) unless on () (count((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) > 15.0) unless on () (utopia_host_silent{node="control-1",stopped=~"(.* )?(zookeeper)(,.*)?"} or (last_over_time(utopia_host_silent{node="control-1",stopped=~"(.* )?(zookeeper)(,.*)?"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) and ignoring (alertname, alertstate, severity) (ALERTS{alertname="ZooKeeperNoLeader",alertstate="firing"}
      or count_over_time((0 * ((sum(zookeeper_server_state{state=~"leader|standalone"}) > 1 or (sum(zookeeper_server_state) or vector(0)) == 0) unless on () (count((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) > 15.0) unless on () (utopia_host_silent{node="control-1",stopped=~"(.* )?(zookeeper)(,.*)?"} or (last_over_time(utopia_host_silent{node="control-1",stopped=~"(.* )?(zookeeper)(,.*)?"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) and on () last_over_time(utopia_operation_running[5m]) == 1)[30m:1m]) >= 30)
  - alert: ZooKeeperMemberMissing
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: "only {{ printf \"%.0f\" $value }} members of ZooKeeper are running"
      runbook: "bootstrap status --env prod names the missing one; after another failure there may be no quorum"
      routine: an operation can cause this
    expr: >-
      (((sum(zookeeper_server_state == 1) or vector(0)) + (count((utopia_host_silent{node="control-1",roles=~"(.* )?(zookeeper)(,.*)?"} or (last_over_time(utopia_host_silent{node="control-1",roles=~"(.* )?(zookeeper)(,.*)?"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) or vector(0)) < 3) unless on () (count((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) > 15.0)) unless on () last_over_time(utopia_operation_running[5m]) == 1
      or (((sum(zookeeper_server_state == 1) or vector(0)) + (count((utopia_host_silent{node="control-1",roles=~"(.* )?(zookeeper)(,.*)?"} or (last_over_time(utopia_host_silent{node="control-1",roles=~"(.* )?(zookeeper)(,.*)?"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) or vector(0)) < 3) unless on () (count((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) > 15.0)) and ignoring (alertname, alertstate, severity) (ALERTS{alertname="ZooKeeperMemberMissing",alertstate="firing"}
      or count_over_time((0 * (((sum(zookeeper_server_state == 1) or vector(0)) + (count((utopia_host_silent{node="control-1",roles=~"(.* )?(zookeeper)(,.*)?"} or (last_over_time(utopia_host_silent{node="control-1",roles=~"(.* )?(zookeeper)(,.*)?"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) or vector(0)) < 3) unless on () (count((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) > 15.0)) and on () last_over_time(utopia_operation_running[5m]) == 1)[30m:1m]) >= 30)
  - alert: ZooKeeperDataLarge
    for: 10m
    labels: {severity: warning}
    annotations:
      summary: "ZooKeeper on {{ $labels.node }} holds {{ humanize $value }}B"
      runbook: "a znode can have 1 MB: lower zk_max_versions, or split large groups"
    expr: >-
      zookeeper_approximate_data_size > 200e6
  - alert: FailoverStoreNoLeader
    for: 1m
    labels: {severity: critical}
    annotations:
      summary: "the failover store has no majority, so no database can fail over"
      runbook: "bootstrap status --env prod names the missing members, and the way to an empty store"
      routine: an operation can cause this
    expr: >-
      (((max(etcd_server_has_leader) or vector(0)) == 0) unless on () (count((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) > 15.0) unless on () (utopia_host_silent{node="control-1",stopped=~"(.* )?(failover-store)(,.*)?"} or (last_over_time(utopia_host_silent{node="control-1",stopped=~"(.* )?(failover-store)(,.*)?"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) unless on () last_over_time(utopia_operation_running[5m]) == 1
      or (((max(etcd_server_has_leader) or vector(0)) == 0) unless on () (count((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) > 15.0) unless on () (utopia_host_silent{node="control-1",stopped=~"(.* )?(failover-store)(,.*)?"} or (last_over_time(utopia_host_silent{node="control-1",stopped=~"(.* )?(failover-store)(,.*)?"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) and ignoring (alertname, alertstate, severity) (ALERTS{alertname="FailoverStoreNoLeader",alertstate="firing"}
      or count_over_time((0 * (((max(etcd_server_has_leader) or vector(0)) == 0) unless on () (count((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) > 15.0) unless on () (utopia_host_silent{node="control-1",stopped=~"(.* )?(failover-store)(,.*)?"} or (last_over_time(utopia_host_silent{node="control-1",stopped=~"(.* )?(failover-store)(,.*)?"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) and on () last_over_time(utopia_operation_running[5m]) == 1)[30m:1m]) >= 30)
  - alert: FailoverStoreMemberMissing
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: "only {{ printf \"%.0f\" $value }} members of the failover store are running"
      runbook: "bootstrap status --env prod names the missing one; after another failure no database may fail over"
      routine: an operation can cause this
    expr: >-
      (((count(etcd_server_has_leader == 1 unless etcd_server_is_learner == 1) or vector(0)) + (count((utopia_host_silent{node="control-1",roles=~"(.* )?(failover-store)(,.*)?"} or (last_over_time(utopia_host_silent{node="control-1",roles=~"(.* )?(failover-store)(,.*)?"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) or vector(0)) < 3) unless on () (count((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) > 15.0)) unless on () last_over_time(utopia_operation_running[5m]) == 1
      or (((count(etcd_server_has_leader == 1 unless etcd_server_is_learner == 1) or vector(0)) + (count((utopia_host_silent{node="control-1",roles=~"(.* )?(failover-store)(,.*)?"} or (last_over_time(utopia_host_silent{node="control-1",roles=~"(.* )?(failover-store)(,.*)?"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) or vector(0)) < 3) unless on () (count((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) > 15.0)) and ignoring (alertname, alertstate, severity) (ALERTS{alertname="FailoverStoreMemberMissing",alertstate="firing"}
      or count_over_time((0 * (((count(etcd_server_has_leader == 1 unless etcd_server_is_learner == 1) or vector(0)) + (count((utopia_host_silent{node="control-1",roles=~"(.* )?(failover-store)(,.*)?"} or (last_over_time(utopia_host_silent{node="control-1",roles=~"(.* )?(failover-store)(,.*)?"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) or vector(0)) < 3) unless on () (count((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) > 15.0)) and on () last_over_time(utopia_operation_running[5m]) == 1)[30m:1m]) >= 30)
- name: mesos
  rules:
  - alert: MesosNoLeader
    for: 1m
    labels: {severity: critical}
    annotations:
      summary: "{{ printf \"%.0f\" $value }} Mesos masters lead"
      runbook: "bootstrap status --env prod names the masters that fail; often there is no quorum of ZooKeeper or of the replicated log"
      routine: an operation can cause this
    expr: >-
      (((sum(mesos_master_elected) or vector(0)) != 1) unless on () (count((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) > 15.0) unless on () (utopia_host_silent{node="control-1",stopped=~"(.* )?(zookeeper|mesos-master)(,.*)?"} or (last_over_time(utopia_host_silent{node="control-1",stopped=~"(.* )?(zookeeper|mesos-master)(,.*)?"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) unless on () last_over_time(utopia_operation_running[5m]) == 1
      or (((sum(mesos_master_elected) or vector(0)) != 1) unless on () (count((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) > 15.0) unless on () (utopia_host_silent{node="control-1",stopped=~"(.* )?(zookeeper|mesos-master)(,.*)?"} or (last_over_time(utopia_host_silent{node="control-1",stopped=~"(.* )?(zookeeper|mesos-master)(,.*)?"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) and ignoring (alertname, alertstate, severity) (ALERTS{alertname="MesosNoLeader",alertstate="firing"}
      or count_over_time((0 * (((sum(mesos_master_elected) or vector(0)) != 1) unless on () (count((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) > 15.0) unless on () (utopia_host_silent{node="control-1",stopped=~"(.* )?(zookeeper|mesos-master)(,.*)?"} or (last_over_time(utopia_host_silent{node="control-1",stopped=~"(.* )?(zookeeper|mesos-master)(,.*)?"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) and on () last_over_time(utopia_operation_running[5m]) == 1)[30m:1m]) >= 30)
  - alert: MesosRegistryNotWhole
    for: 5m
    labels: {severity: critical}
    annotations:
      summary: "{{ printf \"%.0f\" $value }} Mesos masters share the registry, and the topology has 3"
      runbook: "bootstrap status --env prod names a missing one. If there are too many, stop those that the topology lacks"
      routine: an operation can cause this
    expr: >-
      ((max(mesos_registrar_log_ensemble_size) > 3
      or max(mesos_registrar_log_ensemble_size) < 3 - (count((utopia_host_silent{node="control-1",roles=~"(.* )?(mesos-master)(,.*)?"} or (last_over_time(utopia_host_silent{node="control-1",roles=~"(.* )?(mesos-master)(,.*)?"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) or vector(0))) unless on () (count((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) > 15.0) unless on () (utopia_host_silent{node="control-1",stopped=~"(.* )?(zookeeper)(,.*)?"} or (last_over_time(utopia_host_silent{node="control-1",stopped=~"(.* )?(zookeeper)(,.*)?"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) unless on () last_over_time(utopia_operation_running[5m]) == 1
      or ((max(mesos_registrar_log_ensemble_size) > 3
      or max(mesos_registrar_log_ensemble_size) < 3 - (count((utopia_host_silent{node="control-1",roles=~"(.* )?(mesos-master)(,.*)?"} or (last_over_time(utopia_host_silent{node="control-1",roles=~"(.* )?(mesos-master)(,.*)?"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) or vector(0))) unless on () (count((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) > 15.0) unless on () (utopia_host_silent{node="control-1",stopped=~"(.* )?(zookeeper)(,.*)?"} or (last_over_time(utopia_host_silent{node="control-1",stopped=~"(.* )?(zookeeper)(,.*)?"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) and ignoring (alertname, alertstate, severity) (ALERTS{alertname="MesosRegistryNotWhole",alertstate="firing"}
      or count_over_time((0 * ((max(mesos_registrar_log_ensemble_size) > 3
      or max(mesos_registrar_log_ensemble_size) < 3 - (count((utopia_host_silent{node="control-1",roles=~"(.* )?(mesos-master)(,.*)?"} or (last_over_time(utopia_host_silent{node="control-1",roles=~"(.* )?(mesos-master)(,.*)?"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) or vector(0))) unless on () (count((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) > 15.0) unless on () (utopia_host_silent{node="control-1",stopped=~"(.* )?(zookeeper)(,.*)?"} or (last_over_time(utopia_host_silent{node="control-1",stopped=~"(.* )?(zookeeper)(,.*)?"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) and on () last_over_time(utopia_operation_running[5m]) == 1)[30m:1m]) >= 30)
  - alert: AgentGone
    for: 2m
    labels: {severity: critical}
    annotations:
      summary: "{{ printf \"%.0f\" $value }} of 24 Mesos agents are active"
      runbook: "bootstrap status --env prod names the others, and the command for their logs. After a change of resources or attributes, an agent must be drained first. Also compare `hostname -I` with /etc/hosts"
      routine: an operation can cause this
    expr: >-
      ((max(mesos_master_slaves_active) < 24 - (count((utopia_host_silent{node="control-1",roles=~"(.* )?(mesos-agent)(,.*)?"} or (last_over_time(utopia_host_silent{node="control-1",roles=~"(.* )?(mesos-agent)(,.*)?"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) or vector(0))) unless on () (count((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) > 15.0) unless on () (utopia_host_silent{node="control-1",stopped=~"(.* )?(zookeeper)(,.*)?"} or (last_over_time(utopia_host_silent{node="control-1",stopped=~"(.* )?(zookeeper)(,.*)?"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) unless on () last_over_time(utopia_operation_running[5m]) == 1
      or ((max(mesos_master_slaves_active) < 24 - (count((utopia_host_silent{node="control-1",roles=~"(.* )?(mesos-agent)(,.*)?"} or (last_over_time(utopia_host_silent{node="control-1",roles=~"(.* )?(mesos-agent)(,.*)?"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) or vector(0))) unless on () (count((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) > 15.0) unless on () (utopia_host_silent{node="control-1",stopped=~"(.* )?(zookeeper)(,.*)?"} or (last_over_time(utopia_host_silent{node="control-1",stopped=~"(.* )?(zookeeper)(,.*)?"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) and ignoring (alertname, alertstate, severity) (ALERTS{alertname="AgentGone",alertstate="firing"}
      or count_over_time((0 * ((max(mesos_master_slaves_active) < 24 - (count((utopia_host_silent{node="control-1",roles=~"(.* )?(mesos-agent)(,.*)?"} or (last_over_time(utopia_host_silent{node="control-1",roles=~"(.* )?(mesos-agent)(,.*)?"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) or vector(0))) unless on () (count((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) > 15.0) unless on () (utopia_host_silent{node="control-1",stopped=~"(.* )?(zookeeper)(,.*)?"} or (last_over_time(utopia_host_silent{node="control-1",stopped=~"(.* )?(zookeeper)(,.*)?"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) and on () last_over_time(utopia_operation_running[5m]) == 1)[30m:1m]) >= 30)
  - alert: AgentsUnreachable
    for: 1m
    labels: {severity: critical}
    annotations:
      summary: "unreachable Mesos agents: {{ printf \"%.0f\" $value }}"
      runbook: "bootstrap status --env prod names them. They hang, or the network is split: do not restart masters, tasks keep running and return with their agents"
      routine: an operation can cause this
    expr: >-
      ((max(mesos_master_slaves_unreachable) > 0 unless max(mesos_master_slaves_active) >= 24 - (count((utopia_host_silent{node="control-1",roles=~"(.* )?(mesos-agent)(,.*)?"} or (last_over_time(utopia_host_silent{node="control-1",roles=~"(.* )?(mesos-agent)(,.*)?"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) or vector(0))) unless on () (count((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) > 15.0)) unless on () last_over_time(utopia_operation_running[5m]) == 1
      or ((max(mesos_master_slaves_unreachable) > 0 unless max(mesos_master_slaves_active) >= 24 - (count((utopia_host_silent{node="control-1",roles=~"(.* )?(mesos-agent)(,.*)?"} or (last_over_time(utopia_host_silent{node="control-1",roles=~"(.* )?(mesos-agent)(,.*)?"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) or vector(0))) unless on () (count((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) > 15.0)) and ignoring (alertname, alertstate, severity) (ALERTS{alertname="AgentsUnreachable",alertstate="firing"}
      or count_over_time((0 * ((max(mesos_master_slaves_unreachable) > 0 unless max(mesos_master_slaves_active) >= 24 - (count((utopia_host_silent{node="control-1",roles=~"(.* )?(mesos-agent)(,.*)?"} or (last_over_time(utopia_host_silent{node="control-1",roles=~"(.* )?(mesos-agent)(,.*)?"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) or vector(0))) unless on () (count((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) > 15.0)) and on () last_over_time(utopia_operation_running[5m]) == 1)[30m:1m]) >= 30)
  - alert: TasksLost
    for: 0s
    labels: {severity: warning}
    annotations:
      summary: "tasks lost in ten minutes: {{ printf \"%.0f\" $value }}"
      runbook: "bootstrap status --env prod; if agents returned too late, raise the flag agent_ping_timeout of mesos-master"
    expr: >-
      sum(increase(mesos_master_tasks_lost[10m])) + sum(increase(mesos_master_tasks_gone[10m])) > 5
      unless on () max_over_time(utopia_operation_running[10m]) == 1 unless on () last_over_time(utopia_host_silent{node="control-1",roles=~"(.* )?(mesos-agent)(,.*)?"}[15m])
  - alert: OrphanContainers
    for: 10m
    labels: {severity: warning}
    annotations:
      summary: "containers on {{ $labels.node }} that belong to no task: {{ printf \"%.0f\" $value }}"
      runbook: "bootstrap ssh --env prod {{ $labels.node }} -- docker ps; drain a node before you upgrade Docker"
    expr: >-
      utopia_orphan_containers > 0
- name: applications
  rules:
  - alert: MarathonAway
    for: 1m
    labels: {severity: critical}
    annotations:
      summary: "no Marathon answers"
      runbook: "bootstrap status --env prod has the command for its log; docs/reference/scheduler.md explains its exit status"
      routine: an operation can cause this
    expr: >-
      (((max(up{job="marathon"}) or vector(0)) == 0) unless on () (count((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) > 15.0) unless on () (utopia_host_silent{node="control-1",stopped=~"(.* )?(zookeeper|mesos-master|marathon)(,.*)?"} or (last_over_time(utopia_host_silent{node="control-1",stopped=~"(.* )?(zookeeper|mesos-master|marathon)(,.*)?"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) unless on () last_over_time(utopia_operation_running[5m]) == 1
      or (((max(up{job="marathon"}) or vector(0)) == 0) unless on () (count((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) > 15.0) unless on () (utopia_host_silent{node="control-1",stopped=~"(.* )?(zookeeper|mesos-master|marathon)(,.*)?"} or (last_over_time(utopia_host_silent{node="control-1",stopped=~"(.* )?(zookeeper|mesos-master|marathon)(,.*)?"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) and ignoring (alertname, alertstate, severity) (ALERTS{alertname="MarathonAway",alertstate="firing"}
      or count_over_time((0 * (((max(up{job="marathon"}) or vector(0)) == 0) unless on () (count((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) > 15.0) unless on () (utopia_host_silent{node="control-1",stopped=~"(.* )?(zookeeper|mesos-master|marathon)(,.*)?"} or (last_over_time(utopia_host_silent{node="control-1",stopped=~"(.* )?(zookeeper|mesos-master|marathon)(,.*)?"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) and on () last_over_time(utopia_operation_running[5m]) == 1)[30m:1m]) >= 30)
  - alert: FrameworkGone
    for: 5m
    labels: {severity: critical}
    annotations:
      summary: "no framework is registered at Mesos"
      runbook: "repair ZooKeeper and Marathon first. Only if Marathon runs and its id is lost or removed, restore /marathon from a backup, never delete it"
      routine: an operation can cause this
    expr: >-
      ((max(mesos_master_frameworks_active) < 1) unless on () (count((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) > 15.0) unless on () (utopia_host_silent{node="control-1",stopped=~"(.* )?(zookeeper|mesos-master|marathon)(,.*)?"} or (last_over_time(utopia_host_silent{node="control-1",stopped=~"(.* )?(zookeeper|mesos-master|marathon)(,.*)?"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) unless on () last_over_time(utopia_operation_running[5m]) == 1
      or ((max(mesos_master_frameworks_active) < 1) unless on () (count((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) > 15.0) unless on () (utopia_host_silent{node="control-1",stopped=~"(.* )?(zookeeper|mesos-master|marathon)(,.*)?"} or (last_over_time(utopia_host_silent{node="control-1",stopped=~"(.* )?(zookeeper|mesos-master|marathon)(,.*)?"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) and ignoring (alertname, alertstate, severity) (ALERTS{alertname="FrameworkGone",alertstate="firing"}
      or count_over_time((0 * ((max(mesos_master_frameworks_active) < 1) unless on () (count((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) > 15.0) unless on () (utopia_host_silent{node="control-1",stopped=~"(.* )?(zookeeper|mesos-master|marathon)(,.*)?"} or (last_over_time(utopia_host_silent{node="control-1",stopped=~"(.* )?(zookeeper|mesos-master|marathon)(,.*)?"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) and on () last_over_time(utopia_operation_running[5m]) == 1)[30m:1m]) >= 30)
  - alert: StoreLost
    for: 1m
    labels: {severity: critical}
    annotations:
      summary: "ZooKeeper has lost the data of the scheduler"
      runbook: "applications keep running, but none is started or changed: bootstrap status --env prod has the way out"
      routine: an operation can cause this
    expr: >-
      ((max(utopia_store_lost_gauge) == 1) unless on () (count((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) > 15.0)) unless on () last_over_time(utopia_operation_running[5m]) == 1
      or ((max(utopia_store_lost_gauge) == 1) unless on () (count((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) > 15.0)) and ignoring (alertname, alertstate, severity) (ALERTS{alertname="StoreLost",alertstate="firing"}
      or count_over_time((0 * ((max(utopia_store_lost_gauge) == 1) unless on () (count((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) > 15.0)) and on () last_over_time(utopia_operation_running[5m]) == 1)[30m:1m]) >= 30)
  - alert: DeploymentStuck
    for: 1m
    labels: {severity: warning}
    annotations:
      summary: "a deployment has run for over half an hour"
      runbook: "utopia status --all names the application, and utopia why -a TEAM/NAME the reason. Without utopia: GET /v2/deployments and /v2/queue of the scheduler"
    expr: >-
      max(utopia_deployments_oldest_seconds_gauge) > 1800
      or (max(marathon_deployments_active_gauge > 0 and marathon_deployments_active_gauge offset 30m > 0)
      unless on () (utopia_deployments_oldest_seconds_gauge or changes(marathon_deployments_counter[31m]) > 0))
  - alert: ApplicationRestarts
    for: 0s
    labels: {severity: warning}
    annotations:
      summary: "{{ $labels.app }} was restarted {{ printf \"%.0f\" $value }} times in ten minutes"
      runbook: "utopia why -a {{ reReplaceAll \"^/|[.:].*\" \"\" $labels.app }} has the reason. Without utopia: GET /v2/apps{{ $labels.app }}?embed=app.lastTaskFailure of the scheduler"
    expr: >-
      round(sum by (app) (increase(utopia_app_crashes_total{app!~".*-preview--.*"}[10m]))) > 5
      or (round(sum by (app) (increase(utopia_app_started_total{app!~".*:runs|.*-preview--.*"}[10m]))) > 5
      unless on () (changes(marathon_deployments_counter[15m]) > 0 or max_over_time(marathon_deployments_active_gauge[15m]) > 0
      or max_over_time(utopia_drains_instances_gauge[15m]) > 0 or max_over_time(utopia_operation_running[15m]) == 1 or last_over_time(utopia_host_silent{node="control-1",roles=~"(.* )?(mesos-agent)(,.*)?"}[15m])))
  - alert: DatabaseWithoutStandby
    for: 3m
    labels: {severity: warning}
    annotations:
      summary: "the database {{ $labels.database }} has no standby that could take over"
      runbook: "utopia why -a {{ $labels.database }} has the reason. A standby rejoins by itself, or is copied to another host after 10 minutes"
      routine: an operation can cause this
    expr: >-
      ((max by (database) (utopia_database_healthy_members) < 2) unless on () (count((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) > 15.0)) unless on () last_over_time(utopia_operation_running[5m]) == 1
      or ((max by (database) (utopia_database_healthy_members) < 2) unless on () (count((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) > 15.0)) and ignoring (alertname, alertstate, severity) (ALERTS{alertname="DatabaseWithoutStandby",alertstate="firing"}
      or count_over_time((0 * ((max by (database) (utopia_database_healthy_members) < 2) unless on () (count((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) > 15.0)) and on () last_over_time(utopia_operation_running[5m]) == 1)[30m:1m]) >= 30)
  - alert: ApplicationMemory
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: "{{ $labels.app }} uses {{ humanizePercentage $value }} of its memory"
      runbook: "raise `memory` in its utopia.yaml, or `mem` in its JSON, before the kernel kills it"
    expr: >-
      max by (app) (utopia_app_memory_share{app!~".*-preview--.*"}) > 0.95
  - alert: ApplicationThrottled
    for: 15m
    labels: {severity: warning}
    annotations:
      summary: "{{ $labels.app }} is throttled for {{ humanizePercentage $value }} of its time"
      runbook: "raise `cpu` in its utopia.yaml, `cpus` in its JSON, or its instances"
    expr: >-
      sum by (app) (rate(utopia_app_cpu_throttled_periods_total{app!~"/hello|.*:runs|.*-preview--.*"}[5m])) / sum by (app) (rate(utopia_app_cpu_periods_total[5m])) > 0.5
  - alert: JobFailed
    for: 0s
    labels: {severity: warning}
    annotations:
      summary: "the job {{ $labels.scheduled_job }} of {{ $labels.app }} failed, or missed its time"
      runbook: "utopia job list -a {{ reReplaceAll \"^/|[.:].*\" \"\" $labels.app }} shows the reason; the next successful run ends this alert"
    expr: >-
      (max by (app, scheduled_job) (utopia_job_failing)
      or (max by (app, scheduled_job) (last_over_time(utopia_job_failing[10m])) unless on () utopia_runs_active_gauge)) == 1
- name: edge
  rules:
  - alert: RouterStale
    for: 1m
    labels: {severity: critical}
    annotations:
      summary: "the router of {{ $labels.node }} has not read Marathon for {{ humanizeDuration $value }}"
      runbook: "bootstrap ssh --env prod {{ $labels.node }} -- journalctl -n 50 -u utopia-router; HAProxy keeps its last configuration"
      routine: an operation can cause this
    expr: >-
      ((utopia_router_view_age_seconds > 150
      or time() - utopia_router_start_time_seconds > 150 and utopia_router_view_age_seconds != utopia_router_view_age_seconds) unless on () (count((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) > 15.0) unless on () (utopia_host_silent{node="control-1",stopped=~"(.* )?(zookeeper|mesos-master|marathon)(,.*)?"} or (last_over_time(utopia_host_silent{node="control-1",stopped=~"(.* )?(zookeeper|mesos-master|marathon)(,.*)?"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) unless on () last_over_time(utopia_operation_running[5m]) == 1
      or ((utopia_router_view_age_seconds > 150
      or time() - utopia_router_start_time_seconds > 150 and utopia_router_view_age_seconds != utopia_router_view_age_seconds) unless on () (count((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) > 15.0) unless on () (utopia_host_silent{node="control-1",stopped=~"(.* )?(zookeeper|mesos-master|marathon)(,.*)?"} or (last_over_time(utopia_host_silent{node="control-1",stopped=~"(.* )?(zookeeper|mesos-master|marathon)(,.*)?"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) and ignoring (alertname, alertstate, severity) (ALERTS{alertname="RouterStale",alertstate="firing"}
      or count_over_time((0 * ((utopia_router_view_age_seconds > 150
      or time() - utopia_router_start_time_seconds > 150 and utopia_router_view_age_seconds != utopia_router_view_age_seconds) unless on () (count((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) > 15.0) unless on () (utopia_host_silent{node="control-1",stopped=~"(.* )?(zookeeper|mesos-master|marathon)(,.*)?"} or (last_over_time(utopia_host_silent{node="control-1",stopped=~"(.* )?(zookeeper|mesos-master|marathon)(,.*)?"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) and on () last_over_time(utopia_operation_running[5m]) == 1)[30m:1m]) >= 30)
  - alert: RouterNotApplied
    for: 2m
    labels: {severity: critical}
    annotations:
      summary: "HAProxy of {{ $labels.node }} does not have the current routes"
      runbook: "bootstrap ssh --env prod {{ $labels.node }} -- journalctl -n 50 -u utopia-router has the last error"
      routine: an operation can cause this
    expr: >-
      ((utopia_router_applied == 0 unless increase(utopia_router_reloads_total[1m]) > 0) unless on () (count((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) > 15.0)) unless on () last_over_time(utopia_operation_running[5m]) == 1
      or ((utopia_router_applied == 0 unless increase(utopia_router_reloads_total[1m]) > 0) unless on () (count((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) > 15.0)) and ignoring (alertname, alertstate, severity) (ALERTS{alertname="RouterNotApplied",alertstate="firing"}
      or count_over_time((0 * ((utopia_router_applied == 0 unless increase(utopia_router_reloads_total[1m]) > 0) unless on () (count((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) > 15.0)) and on () last_over_time(utopia_operation_running[5m]) == 1)[30m:1m]) >= 30)
  - alert: ReloadsFail
    for: 0s
    labels: {severity: warning}
    annotations:
      summary: "the router of {{ $labels.node }} fails again and again to load a configuration into HAProxy"
      runbook: "bootstrap ssh --env prod {{ $labels.node }} -- journalctl -n 50 -u utopia-router; HAProxy keeps its last valid configuration"
    expr: >-
      changes(utopia_router_failed_reloads_total[5m]) >= 3 and increase(utopia_router_failed_reloads_total[2m]) > 0
  - alert: EdgeCutsConnections
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: "the replaced processes of HAProxy on {{ $labels.node }} are near a limit, at which the oldest long connections are closed"
      runbook: "GET /api/problems of the router has the numbers; add memory, or restart the clients of old connections at a good time"
    expr: >-
      utopia_router_old_processes_bytes > 0.8 * utopia_router_old_processes_limit_bytes or utopia_router_old_processes > 120
      or increase(utopia_router_cut_connections_total[1h]) > 0
  - alert: EdgeErrors
    for: 0s
    labels: {severity: critical}
    annotations:
      summary: "{{ humanizePercentage $value }} of the requests at {{ $labels.node }} end in 5xx"
      runbook: "utopia status --all shows the applications, and utopia why -a TEAM/NAME the reason; bootstrap status --env prod"
    expr: >-
      sum by (node) (increase(haproxy_frontend_http_responses_total{code="5xx"}[5m]) or -increase(haproxy_backend_http_responses_total{code="5xx",proxy="maintenance"}[5m]))
      / sum by (node) (increase(haproxy_frontend_http_requests_total[5m])) > 0.05
      and sum by (node) (increase(haproxy_frontend_http_responses_total{code="5xx"}[5m]) or -increase(haproxy_backend_http_responses_total{code="5xx",proxy="maintenance"}[5m])) >= 10
      and sum by (node) (increase(haproxy_frontend_http_responses_total{code="5xx"}[2m]) or -increase(haproxy_backend_http_responses_total{code="5xx",proxy="maintenance"}[2m])) >= 1
      and sum by (node) (increase(haproxy_frontend_http_responses_total{code="5xx"}[2m] offset 3m) or -increase(haproxy_backend_http_responses_total{code="5xx",proxy="maintenance"}[2m] offset 3m)) >= 1
      unless on () (last_over_time(utopia_app_data[6m]) and on (host) (utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1)))
- name: logs
  rules:
  - alert: ElasticsearchRed
    for: 1m
    labels: {severity: critical}
    annotations:
      summary: "Elasticsearch has lost primary shards"
      runbook: "bootstrap status --env prod; start the member that has them, then GET /_cluster/allocation/explain"
      routine: an operation can cause this
    expr: >-
      ((max(elasticsearch_cluster_health_status{color="red"}) == 1) unless on () (count((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) > 15.0)) unless on () last_over_time(utopia_operation_running[5m]) == 1
      or ((max(elasticsearch_cluster_health_status{color="red"}) == 1) unless on () (count((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) > 15.0)) and ignoring (alertname, alertstate, severity) (ALERTS{alertname="ElasticsearchRed",alertstate="firing"}
      or count_over_time((0 * ((max(elasticsearch_cluster_health_status{color="red"}) == 1) unless on () (count((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) > 15.0)) and on () last_over_time(utopia_operation_running[5m]) == 1)[30m:1m]) >= 30)
  - alert: ElasticsearchYellow
    for: 15m
    labels: {severity: warning}
    annotations:
      summary: "Elasticsearch misses copies of shards"
      runbook: "GET /_cluster/allocation/explain; a member is missing, or disks are above the watermark"
      routine: an operation can cause this
    expr: >-
      ((max(elasticsearch_cluster_health_status{color="yellow"}) == 1 unless on () (utopia_host_silent{node="control-1",roles=~"(.* )?(elasticsearch)(,.*)?"} or (last_over_time(utopia_host_silent{node="control-1",roles=~"(.* )?(elasticsearch)(,.*)?"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) unless on () (count((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) > 15.0)) unless on () last_over_time(utopia_operation_running[5m]) == 1
      or ((max(elasticsearch_cluster_health_status{color="yellow"}) == 1 unless on () (utopia_host_silent{node="control-1",roles=~"(.* )?(elasticsearch)(,.*)?"} or (last_over_time(utopia_host_silent{node="control-1",roles=~"(.* )?(elasticsearch)(,.*)?"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) unless on () (count((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) > 15.0)) and ignoring (alertname, alertstate, severity) (ALERTS{alertname="ElasticsearchYellow",alertstate="firing"}
      or count_over_time((0 * ((max(elasticsearch_cluster_health_status{color="yellow"}) == 1 unless on () (utopia_host_silent{node="control-1",roles=~"(.* )?(elasticsearch)(,.*)?"} or (last_over_time(utopia_host_silent{node="control-1",roles=~"(.* )?(elasticsearch)(,.*)?"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) unless on () (count((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) > 15.0)) and on () last_over_time(utopia_operation_running[5m]) == 1)[30m:1m]) >= 30)
  - alert: ElasticsearchSplit
    for: 1m
    labels: {severity: critical}
    annotations:
      summary: "a member of Elasticsearch on {{ $labels.node }} sees only {{ printf \"%.0f\" $value }} members, which is no majority"
      runbook: "bootstrap status --env prod. If the other members run, it has formed a cluster of its own: stop it"
      routine: an operation can cause this
    expr: >-
      ((elasticsearch_cluster_health_number_of_nodes < 1.5) unless on () (count((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) > 15.0)) unless on () last_over_time(utopia_operation_running[5m]) == 1
      or ((elasticsearch_cluster_health_number_of_nodes < 1.5) unless on () (count((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) > 15.0)) and ignoring (alertname, alertstate, severity) (ALERTS{alertname="ElasticsearchSplit",alertstate="firing"}
      or count_over_time((0 * ((elasticsearch_cluster_health_number_of_nodes < 1.5) unless on () (count((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) > 15.0)) and on () last_over_time(utopia_operation_running[5m]) == 1)[30m:1m]) >= 30)
  - alert: ElasticsearchDiskFull
    for: 1m
    labels: {severity: critical}
    annotations:
      summary: "the disk of Elasticsearch on {{ $labels.node }} has {{ humanizePercentage $value }} of its space free"
      runbook: "above 95 % its indices become read-only until there is space: delete old indices (retention), or add a disk"
    expr: >-
      elasticsearch_filesystem_data_available_bytes / elasticsearch_filesystem_data_size_bytes < 0.10
  - alert: ElasticsearchRefuses
    for: 0s
    labels: {severity: warning}
    annotations:
      summary: "Elasticsearch on {{ $labels.node }} rejected {{ printf \"%.0f\" $value }} writes"
      runbook: "the shippers wait and repeat them. If this continues, add members or log fewer lines"
    expr: >-
      increase(elasticsearch_thread_pool_rejected_count{type="write"}[10m]) > 0
  - alert: ElasticsearchReadOnly
    for: 1m
    labels: {severity: critical}
    annotations:
      summary: "indices that are read-only because a disk is full: {{ printf \"%.0f\" $value }}"
      runbook: "bootstrap status --env prod names the disk; free space (docs/operate/monitoring.md, \"The disk is full now\"), then they are opened automatically"
    expr: >-
      max(elasticsearch_indices_readonly) > 0
  - alert: ElasticsearchHeapFull
    for: 10m
    labels: {severity: warning}
    annotations:
      summary: "Elasticsearch on {{ $labels.node }} uses {{ humanizePercentage $value }} of its heap all the time"
      runbook: "fewer shards (retention), or more memory: setting elasticsearch.heap, or a larger machine"
    expr: >-
      elasticsearch_jvm_memory_used_bytes{area="heap"} / elasticsearch_jvm_memory_max_bytes{area="heap"} > 0.9
  - alert: ElasticsearchCollects
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: "Elasticsearch on {{ $labels.node }} spends {{ humanizePercentage $value }} of its time collecting garbage"
      runbook: "its heap is too small for its shards: raise the setting elasticsearch.heap, or keep fewer shards (retention)"
    expr: >-
      sum by (node) (rate(elasticsearch_jvm_gc_collection_seconds_sum[5m])) > 0.3
  - alert: ElasticsearchThrottled
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: "Elasticsearch on {{ $labels.node }} slows down writes because merging cannot keep up"
      runbook: "its disk is too slow for so many lines: faster disks, more members, or fewer lines; bootstrap status --env prod"
    expr: >-
      elasticsearch_indices_indexing_is_throttled == 1
  - alert: SnapshotOld
    for: 10m
    labels: {severity: warning}
    annotations:
      summary: "{{ if gt $value 1e9 }}the log index has no complete snapshot{{ else }}the newest complete snapshot of the log index is {{ humanizeDuration $value }} old{{ end }}"
      runbook: "bootstrap backup --env prod --only elasticsearch --list; then bootstrap backup --env prod --only elasticsearch, and check why the nightly one does not run"
    expr: >-
      time() - max(elasticsearch_snapshot_taken_seconds) > 48 * 3600
      unless (max(elasticsearch_snapshot_taken_seconds) == 0 unless max(elasticsearch_snapshot_taken_seconds offset 172800s) == 0)
  - alert: LogsLost
    for: 0s
    labels: {severity: critical}
    annotations:
      summary: "{{ printf \"%.0f\" $value }} log lines of {{ $labels.node }} were lost"
      runbook: "the buffer was full, or the log index rejected lines: see the shipper and Elasticsearch in bootstrap status --env prod"
    expr: >-
      sum by (node) (increase(utopia_log_lines_lost_total[10m])) + sum by (node) (increase(utopia_log_lines_refused_total[10m])) > 0
  - alert: LogsDropped
    for: 0s
    labels: {severity: warning}
    annotations:
      summary: "about {{ printf \"%.0f\" $value }} log lines of {{ $labels.node }} were dropped ({{ $labels.log }})"
      runbook: "{{ if eq $labels.log \"access\" }}bootstrap ssh --env prod {{ $labels.node }} -- journalctl -u access-log -u access-log-sender; unless the host lost power, access-log has hung or its disk is full, raise access-log.buffer_megabytes or access-log.sample{{ else if eq $labels.log \"containers\" }}bootstrap status --env prod; if shipper and index work, let the noisiest application log less, or raise log-canary.rescue_megabytes{{ else }}bootstrap ssh --env prod {{ $labels.node }} -- journalctl -u systemd-journald; let the noisiest service log less, or raise base.journal_max_use{{ end }}"
    expr: >-
      sum by (node, log) (increase(utopia_log_lines_dropped_total[10m]) > 0
      or label_replace(increase(haproxy_process_dropped_logs_total[10m]), "log", "journal", "", "")) > 0
  - alert: AccessLogStuck
    for: 5m
    labels: {severity: critical}
    annotations:
      summary: "the access log of {{ $labels.node }} does not reach the log index"
      runbook: "bootstrap ssh --env prod {{ $labels.node }} -- journalctl -u access-log -u access-log-sender; if it shows no cause, restart both units"
      routine: an operation can cause this
    expr: >-
      ((utopia_access_log_stuck == 1) unless on () (count((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) > 15.0) unless on () (utopia_host_silent{node="control-1",stopped=~"(.* )?(elasticsearch|log-aggregator)(,.*)?"} or (last_over_time(utopia_host_silent{node="control-1",stopped=~"(.* )?(elasticsearch|log-aggregator)(,.*)?"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) unless on () last_over_time(utopia_operation_running[5m]) == 1
      or ((utopia_access_log_stuck == 1) unless on () (count((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) > 15.0) unless on () (utopia_host_silent{node="control-1",stopped=~"(.* )?(elasticsearch|log-aggregator)(,.*)?"} or (last_over_time(utopia_host_silent{node="control-1",stopped=~"(.* )?(elasticsearch|log-aggregator)(,.*)?"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) and ignoring (alertname, alertstate, severity) (ALERTS{alertname="AccessLogStuck",alertstate="firing"}
      or count_over_time((0 * ((utopia_access_log_stuck == 1) unless on () (count((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) > 15.0) unless on () (utopia_host_silent{node="control-1",stopped=~"(.* )?(elasticsearch|log-aggregator)(,.*)?"} or (last_over_time(utopia_host_silent{node="control-1",stopped=~"(.* )?(elasticsearch|log-aggregator)(,.*)?"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) and on () last_over_time(utopia_operation_running[5m]) == 1)[30m:1m]) >= 30)
  - alert: LogsWait
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: "many log lines wait on {{ $labels.node }} ({{ printf \"%.3g\" $value }} of them, or that share of the buffer)"
      runbook: "Elasticsearch is slow or does not answer: bootstrap status --env prod; the buffer on disk is limited"
      routine: an operation can cause this
    expr: >-
      ((utopia_log_lines_waiting > 10000 or utopia_log_buffer_full_share > 0.5) unless on () (count((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) > 15.0) unless on () (utopia_host_silent{node="control-1",stopped=~"(.* )?(elasticsearch|log-aggregator)(,.*)?"} or (last_over_time(utopia_host_silent{node="control-1",stopped=~"(.* )?(elasticsearch|log-aggregator)(,.*)?"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) unless on () last_over_time(utopia_operation_running[5m]) == 1
      or ((utopia_log_lines_waiting > 10000 or utopia_log_buffer_full_share > 0.5) unless on () (count((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) > 15.0) unless on () (utopia_host_silent{node="control-1",stopped=~"(.* )?(elasticsearch|log-aggregator)(,.*)?"} or (last_over_time(utopia_host_silent{node="control-1",stopped=~"(.* )?(elasticsearch|log-aggregator)(,.*)?"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) and ignoring (alertname, alertstate, severity) (ALERTS{alertname="LogsWait",alertstate="firing"}
      or count_over_time((0 * ((utopia_log_lines_waiting > 10000 or utopia_log_buffer_full_share > 0.5) unless on () (count((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) > 15.0) unless on () (utopia_host_silent{node="control-1",stopped=~"(.* )?(elasticsearch|log-aggregator)(,.*)?"} or (last_over_time(utopia_host_silent{node="control-1",stopped=~"(.* )?(elasticsearch|log-aggregator)(,.*)?"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) and on () last_over_time(utopia_operation_running[5m]) == 1)[30m:1m]) >= 30)
  - alert: LogsFull
    for: 1m
    labels: {severity: critical}
    annotations:
      summary: "the log buffer of {{ $labels.node }} is full"
      runbook: "reading waits, and lines that sources delete meanwhile can be lost: start Elasticsearch (bootstrap status --env prod), or raise buffer_megabytes"
    expr: >-
      utopia_log_buffer_full_share > 0.95
  - alert: NoCanary
    for: 5m
    labels: {severity: critical}
    annotations:
      summary: "the log index has no test line of {{ $labels.source }} from the last {{ humanizeDuration $value }}"
      runbook: "lines from there do not reach the log index: bootstrap ssh --env prod {{ $labels.source }} -- systemctl status log-canary, then the shipper, then Elasticsearch"
      routine: an operation can cause this
    expr: >-
      ((time() - max by (source) (utopia_log_canary_found_seconds{source=~"admin-1|control-1|control-2|control-3|agent-01|agent-02|agent-03|agent-04|agent-05|agent-06|agent-07|agent-08|agent-09|agent-10|agent-11|agent-12|agent-13|agent-14|agent-15|agent-16|agent-17|agent-18|agent-19|agent-20|agent-21|agent-22|agent-23|agent-24|edge-1|edge-2"}) > 600
      unless on (source) label_replace((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1)), "source", "$1", "host", "(.+)")
      unless on (source) (label_replace(utopia_log_lines_waiting > 10000 and increase(utopia_access_log_sent_total[5m]) > 0, "source", "$1", "node", "(.+)")
      and on (source) time() - utopia_log_canary_found_seconds < 1800)
      or 86400 * count by (source) (label_replace(utopia_part_up{part="log-shipper"}, "source", "$1", "node", "(.+)"))
      and on () utopia_part_up{part="log-index"} == 1 unless on (source) utopia_log_canary_found_seconds) unless on () (count((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) > 15.0) unless on () (utopia_host_silent{node="control-1",stopped=~"(.* )?(log-aggregator)(,.*)?"} or (last_over_time(utopia_host_silent{node="control-1",stopped=~"(.* )?(log-aggregator)(,.*)?"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) unless on () last_over_time(utopia_operation_running[5m]) == 1
      or ((time() - max by (source) (utopia_log_canary_found_seconds{source=~"admin-1|control-1|control-2|control-3|agent-01|agent-02|agent-03|agent-04|agent-05|agent-06|agent-07|agent-08|agent-09|agent-10|agent-11|agent-12|agent-13|agent-14|agent-15|agent-16|agent-17|agent-18|agent-19|agent-20|agent-21|agent-22|agent-23|agent-24|edge-1|edge-2"}) > 600
      unless on (source) label_replace((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1)), "source", "$1", "host", "(.+)")
      unless on (source) (label_replace(utopia_log_lines_waiting > 10000 and increase(utopia_access_log_sent_total[5m]) > 0, "source", "$1", "node", "(.+)")
      and on (source) time() - utopia_log_canary_found_seconds < 1800)
      or 86400 * count by (source) (label_replace(utopia_part_up{part="log-shipper"}, "source", "$1", "node", "(.+)"))
      and on () utopia_part_up{part="log-index"} == 1 unless on (source) utopia_log_canary_found_seconds) unless on () (count((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) > 15.0) unless on () (utopia_host_silent{node="control-1",stopped=~"(.* )?(log-aggregator)(,.*)?"} or (last_over_time(utopia_host_silent{node="control-1",stopped=~"(.* )?(log-aggregator)(,.*)?"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) and ignoring (alertname, alertstate, severity) (ALERTS{alertname="NoCanary",alertstate="firing"}
      or count_over_time((0 * ((time() - max by (source) (utopia_log_canary_found_seconds{source=~"admin-1|control-1|control-2|control-3|agent-01|agent-02|agent-03|agent-04|agent-05|agent-06|agent-07|agent-08|agent-09|agent-10|agent-11|agent-12|agent-13|agent-14|agent-15|agent-16|agent-17|agent-18|agent-19|agent-20|agent-21|agent-22|agent-23|agent-24|edge-1|edge-2"}) > 600
      unless on (source) label_replace((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1)), "source", "$1", "host", "(.+)")
      unless on (source) (label_replace(utopia_log_lines_waiting > 10000 and increase(utopia_access_log_sent_total[5m]) > 0, "source", "$1", "node", "(.+)")
      and on (source) time() - utopia_log_canary_found_seconds < 1800)
      or 86400 * count by (source) (label_replace(utopia_part_up{part="log-shipper"}, "source", "$1", "node", "(.+)"))
      and on () utopia_part_up{part="log-index"} == 1 unless on (source) utopia_log_canary_found_seconds) unless on () (count((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) > 15.0) unless on () (utopia_host_silent{node="control-1",stopped=~"(.* )?(log-aggregator)(,.*)?"} or (last_over_time(utopia_host_silent{node="control-1",stopped=~"(.* )?(log-aggregator)(,.*)?"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) and on () last_over_time(utopia_operation_running[5m]) == 1)[30m:1m]) >= 30)
- name: backup
  rules:
  - alert: BackupOld
    for: 1h
    labels: {severity: critical}
    annotations:
      summary: "the schedule has missed two backups of the platform"
      runbook: "bootstrap status --env prod has the reason; then bootstrap backup --env prod"
    expr: >-
      utopia_backup_old == 1 unless utopia_backup_held == 1
  - alert: BackupFailed
    for: 30m
    labels: {severity: warning}
    annotations:
      summary: "the last backup of the platform, or its second copy, failed"
      runbook: "bootstrap status --env prod has the reason; the schedule tries again every 15 minutes"
    expr: >-
      utopia_backup_failed == 1
  - alert: BackupIncomplete
    for: 5m
    labels: {severity: warning}
    annotations:
      summary: "gaps in the newest backup: {{ printf \"%.0f\" $value }}"
      runbook: "bootstrap status --env prod names them; a restore uses earlier data for them"
    expr: >-
      utopia_backup_missing > 0
  - alert: BackupDamaged
    for: 5m
    labels: {severity: critical}
    annotations:
      summary: "the destination is damaged, so backups may not restore"
      runbook: "bootstrap backup --env prod --repair"
    expr: >-
      utopia_backup_damaged == 1
  - alert: BackupHeld
    for: 1h
    labels: {severity: warning}
    annotations:
      summary: "a restore is unfinished, so no backup is taken"
      runbook: "run the command of the restore again"
    expr: >-
      utopia_backup_held == 1 unless on () last_over_time(utopia_operation_running[5m]) == 1
  - alert: BackupsPileUp
    for: 1h
    labels: {severity: warning}
    annotations:
      summary: "old backups could not be removed"
      runbook: "bootstrap status --env prod has the reason"
    expr: >-
      utopia_backup_retention_failed == 1
  - alert: DatabaseArchiveLags
    for: 5m
    labels: {severity: critical}
    annotations:
      summary: "the writes of {{ $labels.database }} have not reached the destination of backups for over 3 minutes"
      runbook: "bootstrap status --env prod has the reason"
      routine: an operation can cause this
    expr: >-
      ((utopia_backup_archive_lag_seconds > 180
      unless on (database) label_replace(utopia_app_data and on (host) (utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1)), "database", "$1", "app", "(.+)")) unless on () (count((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) > 15.0)) unless on () last_over_time(utopia_operation_running[5m]) == 1
      or ((utopia_backup_archive_lag_seconds > 180
      unless on (database) label_replace(utopia_app_data and on (host) (utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1)), "database", "$1", "app", "(.+)")) unless on () (count((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) > 15.0)) and ignoring (alertname, alertstate, severity) (ALERTS{alertname="DatabaseArchiveLags",alertstate="firing"}
      or count_over_time((0 * ((utopia_backup_archive_lag_seconds > 180
      unless on (database) label_replace(utopia_app_data and on (host) (utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1)), "database", "$1", "app", "(.+)")) unless on () (count((utopia_host_silent{node="control-1"} or (last_over_time(utopia_host_silent{node="control-1"}[1m]) unless on () utopia_part_up{node="control-1",part="silent-hosts"} == 1))) > 15.0)) and on () last_over_time(utopia_operation_running[5m]) == 1)[30m:1m]) >= 30)
  - alert: DatabaseArchiveGap
    for: 1m
    labels: {severity: warning}
    annotations:
      summary: "WAL of {{ $labels.database }} was lost, so some times cannot be recovered"
      runbook: "utopia database backups -a TEAM/NAME shows them; check the destination, and the free space of its host"
    expr: >-
      utopia_backup_archive_gap == 1
