# Metrics of the machine. It listens on loopback. utopia-exporter adds TLS and a login.
packages: [prometheus-node-exporter]  # Debian packages to install
# Command line options by name.
flags:
  collector.filesystem.mount-points-exclude: ^/(dev|proc|run|sys|etc|var/lib/docker/.+)($|/)  # mounts without metrics
  collector.netclass.ignored-devices: ^(veth.*|docker.*|br-.*)$  # interfaces without metrics of their link
  collector.netdev.device-exclude: ^(veth.*|docker.*|br-.*)$  # interfaces without metrics of their traffic
