include:
  - marathon.install
  - marathon.link
  - marathon.config
  - marathon.switch
  - marathon.service
