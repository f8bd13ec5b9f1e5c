include:
  - utopia-router.config
  - utopia-router.certificates
  - utopia-router.acme
  - utopia-router.switch
  - utopia-router.service
