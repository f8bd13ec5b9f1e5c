# managed by Salt - edit salt/prometheus/files/prometheus.yml.jinja; targets come from the role table
global:
  scrape_interval: 15s
  scrape_timeout: 10s
  evaluation_interval: 15s
  external_labels: {env: "local"}
rule_files: [/etc/prometheus/rules.yml]
alerting:
  alertmanagers:
  - scheme: https
    basic_auth: {username: operator, password_file: /etc/prometheus/operator-password}
    tls_config: {ca_file: /etc/utopia/ca.crt}
    static_configs: [{targets: ["172.30.10.10:9093"]}]
scrape_configs:
  - job_name: prometheus
    scheme: https
    basic_auth: {username: operator, password_file: /etc/prometheus/operator-password}
    tls_config: {ca_file: /etc/utopia/ca.crt}
    static_configs: [{targets: ["172.30.10.10:9090"], labels: {node: admin-1}}]
  - job_name: alertmanager
    scheme: https
    basic_auth: {username: operator, password_file: /etc/prometheus/operator-password}
    tls_config: {ca_file: /etc/utopia/ca.crt}
    static_configs: [{targets: ["172.30.10.10:9093"], labels: {node: admin-1}}]
  - job_name: utopia
    scheme: https
    metrics_path: /metrics
    basic_auth: {username: prometheus, password_file: /etc/prometheus/scrape-password}
    tls_config: {ca_file: /etc/utopia/ca.crt}
    static_configs:
    - {targets: ["172.30.10.10:9105"], labels: {node: admin-1}}
    - {targets: ["172.30.10.11:9105"], labels: {node: control-1}}
    - {targets: ["172.30.10.12:9105"], labels: {node: control-2}}
    - {targets: ["172.30.10.13:9105"], labels: {node: control-3}}
    - {targets: ["172.30.10.21:9105"], labels: {node: agent-1}}
    - {targets: ["172.30.10.22:9105"], labels: {node: agent-2}}
    - {targets: ["172.30.10.31:9105"], labels: {node: edge-1}}
  - job_name: node
    scheme: https
    metrics_path: /node
    basic_auth: {username: prometheus, password_file: /etc/prometheus/scrape-password}
    tls_config: {ca_file: /etc/utopia/ca.crt}
    static_configs:
    - {targets: ["172.30.10.10:9105"], labels: {node: admin-1}}
    - {targets: ["172.30.10.11:9105"], labels: {node: control-1}}
    - {targets: ["172.30.10.12:9105"], labels: {node: control-2}}
    - {targets: ["172.30.10.13:9105"], labels: {node: control-3}}
    - {targets: ["172.30.10.21:9105"], labels: {node: agent-1}}
    - {targets: ["172.30.10.22:9105"], labels: {node: agent-2}}
    - {targets: ["172.30.10.31:9105"], labels: {node: edge-1}}
  - job_name: elasticsearch
    scheme: https
    metrics_path: /elasticsearch
    basic_auth: {username: prometheus, password_file: /etc/prometheus/scrape-password}
    tls_config: {ca_file: /etc/utopia/ca.crt}
    static_configs:
    - {targets: ["172.30.10.11:9105"], labels: {node: control-1}}
    - {targets: ["172.30.10.12:9105"], labels: {node: control-2}}
    - {targets: ["172.30.10.13:9105"], labels: {node: control-3}}
  - job_name: haproxy
    scheme: https
    metrics_path: /haproxy
    basic_auth: {username: prometheus, password_file: /etc/prometheus/scrape-password}
    tls_config: {ca_file: /etc/utopia/ca.crt}
    static_configs:
    - {targets: ["172.30.10.31:9105"], labels: {node: edge-1}}
  - job_name: router
    scheme: https
    metrics_path: /router
    basic_auth: {username: prometheus, password_file: /etc/prometheus/scrape-password}
    tls_config: {ca_file: /etc/utopia/ca.crt}
    static_configs:
    - {targets: ["172.30.10.31:9105"], labels: {node: edge-1}}
  - job_name: marathon
    scheme: https
    metrics_path: /marathon
    basic_auth: {username: prometheus, password_file: /etc/prometheus/scrape-password}
    tls_config: {ca_file: /etc/utopia/ca.crt}
    static_configs:
    - {targets: ["172.30.10.11:9105"], labels: {node: control-1}}
    - {targets: ["172.30.10.12:9105"], labels: {node: control-2}}
    - {targets: ["172.30.10.13:9105"], labels: {node: control-3}}
  - job_name: failover
    scheme: https
    metrics_path: /failover
    basic_auth: {username: prometheus, password_file: /etc/prometheus/scrape-password}
    tls_config: {ca_file: /etc/utopia/ca.crt}
    static_configs:
    - {targets: ["172.30.10.11:9105"], labels: {node: control-1}}
    - {targets: ["172.30.10.12:9105"], labels: {node: control-2}}
    - {targets: ["172.30.10.13:9105"], labels: {node: control-3}}
