include:
  - docker.install
  - docker.config
  - docker.tools
  - docker.layers
  - docker.service
  - docker.images
