# managed by Salt - edit salt/prometheus/files/prometheus.yml.jinja; targets come from the role table
global:
  scrape_interval: 15s
  scrape_timeout: 10s
  evaluation_interval: 15s
  external_labels: {env: "prod"}
rule_files: [/etc/prometheus/rules.yml]
alerting:
  alertmanagers:
  - scheme: https
    basic_auth: {username: operator, password_file: /etc/prometheus/operator-password}
    tls_config: {ca_file: /etc/utopia/ca.crt}
    timeout: 5s  # each batch waits this long for a dead one
    static_configs: [{targets: ["10.20.0.10:9093", "10.20.0.11:9093"]}]
scrape_configs:
  - job_name: prometheus
    scheme: https
    basic_auth: {username: operator, password_file: /etc/prometheus/operator-password}
    tls_config: {ca_file: /etc/utopia/ca.crt}
    static_configs: [{targets: ["10.20.0.10:9090"], labels: {node: admin-1}}, {targets: ["10.20.0.11:9090"], labels: {node: control-1}}]
  - job_name: alertmanager
    scheme: https
    basic_auth: {username: operator, password_file: /etc/prometheus/operator-password}
    tls_config: {ca_file: /etc/utopia/ca.crt}
    static_configs: [{targets: ["10.20.0.10:9093"], labels: {node: admin-1}}, {targets: ["10.20.0.11:9093"], labels: {node: control-1}}]
  - job_name: utopia
    scheme: https
    metrics_path: /metrics
    basic_auth: {username: prometheus, password_file: /etc/prometheus/scrape-password}
    tls_config: {ca_file: /etc/utopia/ca.crt}
    static_configs:
    - {targets: ["10.20.0.10:9105"], labels: {node: admin-1}}
    - {targets: ["10.20.0.11:9105"], labels: {node: control-1}}
    - {targets: ["10.20.0.12:9105"], labels: {node: control-2}}
    - {targets: ["10.20.0.13:9105"], labels: {node: control-3}}
    - {targets: ["10.20.1.1:9105"], labels: {node: agent-01}}
    - {targets: ["10.20.1.2:9105"], labels: {node: agent-02}}
    - {targets: ["10.20.1.3:9105"], labels: {node: agent-03}}
    - {targets: ["10.20.1.4:9105"], labels: {node: agent-04}}
    - {targets: ["10.20.1.5:9105"], labels: {node: agent-05}}
    - {targets: ["10.20.1.6:9105"], labels: {node: agent-06}}
    - {targets: ["10.20.1.7:9105"], labels: {node: agent-07}}
    - {targets: ["10.20.1.8:9105"], labels: {node: agent-08}}
    - {targets: ["10.20.1.9:9105"], labels: {node: agent-09}}
    - {targets: ["10.20.1.10:9105"], labels: {node: agent-10}}
    - {targets: ["10.20.1.11:9105"], labels: {node: agent-11}}
    - {targets: ["10.20.1.12:9105"], labels: {node: agent-12}}
    - {targets: ["10.20.2.1:9105"], labels: {node: agent-13}}
    - {targets: ["10.20.2.2:9105"], labels: {node: agent-14}}
    - {targets: ["10.20.2.3:9105"], labels: {node: agent-15}}
    - {targets: ["10.20.2.4:9105"], labels: {node: agent-16}}
    - {targets: ["10.20.2.5:9105"], labels: {node: agent-17}}
    - {targets: ["10.20.2.6:9105"], labels: {node: agent-18}}
    - {targets: ["10.20.2.7:9105"], labels: {node: agent-19}}
    - {targets: ["10.20.2.8:9105"], labels: {node: agent-20}}
    - {targets: ["10.20.2.9:9105"], labels: {node: agent-21}}
    - {targets: ["10.20.2.10:9105"], labels: {node: agent-22}}
    - {targets: ["10.20.2.11:9105"], labels: {node: agent-23}}
    - {targets: ["10.20.2.12:9105"], labels: {node: agent-24}}
    - {targets: ["10.20.0.31:9105"], labels: {node: edge-1}}
    - {targets: ["10.20.0.32:9105"], labels: {node: edge-2}}
  - job_name: node
    scheme: https
    metrics_path: /node
    basic_auth: {username: prometheus, password_file: /etc/prometheus/scrape-password}
    tls_config: {ca_file: /etc/utopia/ca.crt}
    static_configs:
    - {targets: ["10.20.0.10:9105"], labels: {node: admin-1}}
    - {targets: ["10.20.0.11:9105"], labels: {node: control-1}}
    - {targets: ["10.20.0.12:9105"], labels: {node: control-2}}
    - {targets: ["10.20.0.13:9105"], labels: {node: control-3}}
    - {targets: ["10.20.1.1:9105"], labels: {node: agent-01}}
    - {targets: ["10.20.1.2:9105"], labels: {node: agent-02}}
    - {targets: ["10.20.1.3:9105"], labels: {node: agent-03}}
    - {targets: ["10.20.1.4:9105"], labels: {node: agent-04}}
    - {targets: ["10.20.1.5:9105"], labels: {node: agent-05}}
    - {targets: ["10.20.1.6:9105"], labels: {node: agent-06}}
    - {targets: ["10.20.1.7:9105"], labels: {node: agent-07}}
    - {targets: ["10.20.1.8:9105"], labels: {node: agent-08}}
    - {targets: ["10.20.1.9:9105"], labels: {node: agent-09}}
    - {targets: ["10.20.1.10:9105"], labels: {node: agent-10}}
    - {targets: ["10.20.1.11:9105"], labels: {node: agent-11}}
    - {targets: ["10.20.1.12:9105"], labels: {node: agent-12}}
    - {targets: ["10.20.2.1:9105"], labels: {node: agent-13}}
    - {targets: ["10.20.2.2:9105"], labels: {node: agent-14}}
    - {targets: ["10.20.2.3:9105"], labels: {node: agent-15}}
    - {targets: ["10.20.2.4:9105"], labels: {node: agent-16}}
    - {targets: ["10.20.2.5:9105"], labels: {node: agent-17}}
    - {targets: ["10.20.2.6:9105"], labels: {node: agent-18}}
    - {targets: ["10.20.2.7:9105"], labels: {node: agent-19}}
    - {targets: ["10.20.2.8:9105"], labels: {node: agent-20}}
    - {targets: ["10.20.2.9:9105"], labels: {node: agent-21}}
    - {targets: ["10.20.2.10:9105"], labels: {node: agent-22}}
    - {targets: ["10.20.2.11:9105"], labels: {node: agent-23}}
    - {targets: ["10.20.2.12:9105"], labels: {node: agent-24}}
    - {targets: ["10.20.0.31:9105"], labels: {node: edge-1}}
    - {targets: ["10.20.0.32:9105"], labels: {node: edge-2}}
  - job_name: elasticsearch
    scheme: https
    metrics_path: /elasticsearch
    basic_auth: {username: prometheus, password_file: /etc/prometheus/scrape-password}
    tls_config: {ca_file: /etc/utopia/ca.crt}
    static_configs:
    - {targets: ["10.20.0.11:9105"], labels: {node: control-1}}
    - {targets: ["10.20.0.12:9105"], labels: {node: control-2}}
    - {targets: ["10.20.0.13:9105"], labels: {node: control-3}}
  - job_name: haproxy
    scheme: https
    metrics_path: /haproxy
    basic_auth: {username: prometheus, password_file: /etc/prometheus/scrape-password}
    tls_config: {ca_file: /etc/utopia/ca.crt}
    static_configs:
    - {targets: ["10.20.0.31:9105"], labels: {node: edge-1}}
    - {targets: ["10.20.0.32:9105"], labels: {node: edge-2}}
  - job_name: router
    scheme: https
    metrics_path: /router
    basic_auth: {username: prometheus, password_file: /etc/prometheus/scrape-password}
    tls_config: {ca_file: /etc/utopia/ca.crt}
    static_configs:
    - {targets: ["10.20.0.31:9105"], labels: {node: edge-1}}
    - {targets: ["10.20.0.32:9105"], labels: {node: edge-2}}
  - job_name: marathon
    scheme: https
    metrics_path: /marathon
    basic_auth: {username: prometheus, password_file: /etc/prometheus/scrape-password}
    tls_config: {ca_file: /etc/utopia/ca.crt}
    static_configs:
    - {targets: ["10.20.0.11:9105"], labels: {node: control-1}}
    - {targets: ["10.20.0.12:9105"], labels: {node: control-2}}
    - {targets: ["10.20.0.13:9105"], labels: {node: control-3}}
  - job_name: backup
    scheme: https
    metrics_path: /backup
    basic_auth: {username: prometheus, password_file: /etc/prometheus/scrape-password}
    tls_config: {ca_file: /etc/utopia/ca.crt}
    static_configs:
    - {targets: ["10.20.0.10:9105"], labels: {node: admin-1}}
  - job_name: failover
    scheme: https
    metrics_path: /failover
    basic_auth: {username: prometheus, password_file: /etc/prometheus/scrape-password}
    tls_config: {ca_file: /etc/utopia/ca.crt}
    static_configs:
    - {targets: ["10.20.0.11:9105"], labels: {node: control-1}}
    - {targets: ["10.20.0.12:9105"], labels: {node: control-2}}
    - {targets: ["10.20.0.13:9105"], labels: {node: control-3}}
