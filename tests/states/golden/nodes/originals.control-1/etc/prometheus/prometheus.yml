# managed by Salt - edit salt/prometheus/files/prometheus.yml.jinja; targets come from the role table
global:
  scrape_interval: 15s
  scrape_timeout: 10s
  evaluation_interval: 15s
  external_labels: {env: "originals"}
rule_files: [/etc/prometheus/rules.yml]
alerting:
  alertmanagers:
  - scheme: https
    basic_auth: {username: operator, password_file: /etc/prometheus/operator-password}
    tls_config: {ca_file: /etc/utopia/ca.crt}
    static_configs: [{targets: ["10.20.0.11:9093"]}]
scrape_configs:
  - job_name: prometheus
    scheme: https
    basic_auth: {username: operator, password_file: /etc/prometheus/operator-password}
    tls_config: {ca_file: /etc/utopia/ca.crt}
    static_configs: [{targets: ["10.20.0.11:9090"], labels: {node: control-1}}]
  - job_name: alertmanager
    scheme: https
    basic_auth: {username: operator, password_file: /etc/prometheus/operator-password}
    tls_config: {ca_file: /etc/utopia/ca.crt}
    static_configs: [{targets: ["10.20.0.11:9093"], labels: {node: control-1}}]
  - job_name: utopia
    scheme: https
    metrics_path: /metrics
    basic_auth: {username: prometheus, password_file: /etc/prometheus/scrape-password}
    tls_config: {ca_file: /etc/utopia/ca.crt}
    static_configs:
    - {targets: ["10.20.0.11:9105"], labels: {node: control-1}}
  - job_name: node
    scheme: https
    metrics_path: /node
    basic_auth: {username: prometheus, password_file: /etc/prometheus/scrape-password}
    tls_config: {ca_file: /etc/utopia/ca.crt}
    static_configs:
    - {targets: ["10.20.0.11:9105"], labels: {node: control-1}}
  - job_name: elasticsearch
    scheme: https
    metrics_path: /elasticsearch
    basic_auth: {username: prometheus, password_file: /etc/prometheus/scrape-password}
    tls_config: {ca_file: /etc/utopia/ca.crt}
    static_configs:
    - {targets: ["10.20.0.11:9105"], labels: {node: control-1}}
  - job_name: marathon
    scheme: https
    metrics_path: /marathon
    basic_auth: {username: prometheus, password_file: /etc/prometheus/scrape-password}
    tls_config: {ca_file: /etc/utopia/ca.crt}
    static_configs:
    - {targets: ["10.20.0.11:9105"], labels: {node: control-1}}
