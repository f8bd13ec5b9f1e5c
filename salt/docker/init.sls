include:
  - docker.install
  - docker.config
  - docker.tools
  - docker.service
  - docker.images
