include:
  - newrelic-infra.config
  - newrelic-infra.repository
  - newrelic-infra.package
  - newrelic-infra.integrations
  - newrelic-infra.service
