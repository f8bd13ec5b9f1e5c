include:
  - newrelic-infra.config
  - newrelic-infra.repository
  - newrelic-infra.integrations
  - newrelic-infra.service
