# managed by Salt - edit salt/newrelic-infra/files/newrelic-infra.yml.jinja
{
  "custom_attributes": {
    "environment": "originals",
    "node": "control-1",
    "role_console": true,
    "role_elasticsearch": true,
    "role_failover_store": true,
    "role_logs": true,
    "role_marathon": true,
    "role_mesos_master": true,
    "role_monitoring": true,
    "role_zookeeper": true,
    "roles": "zookeeper mesos-master marathon elasticsearch console failover-store logs monitoring"
  },
  "display_name": "control-1.prod.example.com",
  "enable_process_metrics": false,
  "features": {
    "docker_enabled": false
  },
  "license_key": "secret-of-given-newrelic-license",
  "log": {
    "level": "debug",
    "stdout": true
  },
  "status_server_enabled": true,
  "status_server_port": 8003
}
