# CONTRIBUTING.md, "Add a component", explains these keys.
shared:
  merged: [/etc/docker/daemon.json]
  beside: [/etc/docker/certs.d/*, /etc/docker/images.json]
footprint:
  signs: [/var/lib/utopia/docker-keys]
  paths: [/etc/docker/images.json, /etc/systemd/system/docker.service.d/utopia-*.conf]
packages:
  containerd: {paths: [/etc/cni/net.d/, /opt/containerd, /var/lib/containerd]}
  docker.io: {paths: [/etc/docker/key.json, /var/lib/docker], users: [docker]}
package_units: [containerd.service, docker.socket]
free_settings: >-
  packages packages_of.bookworm packages_of.trixie
  images.unused_days images.free_percent images.keep registries config.live-restore
  config.init-path config.exec-opts config.log-driver config.log-opts.max-size config.log-opts.max-file
  config.log-opts.env
