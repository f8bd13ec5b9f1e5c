# managed by Salt - edit salt/newrelic-infra/files/newrelic-infra.yml.jinja
{
  "custom_attributes": {
    "environment": "originals",
    "node": "agent-01",
    "role_docker": true,
    "role_logs": true,
    "role_mesos_agent": true,
    "role_monitoring": true,
    "roles": "docker mesos-agent logs monitoring"
  },
  "display_name": "agent-01.prod.example.com",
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
