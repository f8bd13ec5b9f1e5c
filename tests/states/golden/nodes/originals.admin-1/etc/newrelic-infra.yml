# managed by Salt - edit salt/newrelic-infra/files/newrelic-infra.yml.jinja
{
  "custom_attributes": {
    "environment": "originals",
    "node": "admin-1",
    "role_admin": true,
    "role_backup": true,
    "role_logs": true,
    "role_monitoring": true,
    "roles": "admin logs monitoring backup"
  },
  "display_name": "admin-1.prod.example.com",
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
