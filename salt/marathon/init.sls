include:
  - marathon.install
  - marathon.config
  - marathon.switch
  - marathon.service
