include:
  - bamboo.install
  - bamboo.config
  - bamboo.switch
  - bamboo.reload
  - bamboo.service
