include:
  - log-canary.config
  - log-canary.service
