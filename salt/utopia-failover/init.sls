include:
  - utopia-failover.install
  - utopia-failover.config
  - utopia-failover.service
