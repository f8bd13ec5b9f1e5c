include:
  - edge-address.install
  - edge-address.config
  - edge-address.service
