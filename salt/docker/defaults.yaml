# The container engine. `settings: {docker: {...}}` of an environment overrides these keys.
packages: [docker.io, iptables]  # Debian packages to install
# More packages on one Debian release. Debian 12 has the client in docker.io, and its engine starts no container if the
# kernel has AppArmor and the host lacks that package.
packages_of: {bookworm: [apparmor], trixie: [docker-cli]}
# A timer removes pulled images that no container uses (docs/operate/incidents.md).
images:
  unused_days: 7  # days without use until an image is removed
  free_percent: 20  # with less free disk space, the least recently used ones go earlier
  keep: []  # patterns for names that always stay, such as 'postgres:*'
registries: {}  # HOST[:PORT] -> user and password, or helper and variables, and ca of another registry (docs/operate/people.md)
# daemon.json, key by key.
config:
  live-restore: true  # containers keep running while the engine restarts
  storage-driver: overlay2  # how layers are stored
  # For `docker run --init`. By default, Docker takes the first docker-init in PATH: in a lab, that is an empty mount point.
  init-path: /usr/bin/docker-init
  exec-opts: [native.cgroupdriver=cgroupfs]  # the layout the Mesos agent reads
  log-driver: json-file  # the format that the log shipper reads
  # env: Docker adds these variables to each line, and the log shipper reads the application from them.
  log-opts: {max-size: 10m, max-file: '3', env: 'MARATHON_APP_ID,MARATHON_APP_VERSION,MESOS_TASK_ID'}
