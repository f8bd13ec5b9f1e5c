# The base system of every node. `settings: {base: {...}}` of an environment overrides these keys.
packages: [ca-certificates, chrony, curl, iproute2, procps]  # Debian packages to install
# Where packages come from. Without these settings, the machine keeps its own sources.
apt_proxy: ""  # a proxy for apt, for example http://proxy.example.com:3128
apt_sources: []  # your mirror: [{uri: http://mirror.example.com/debian, suites: [bookworm], components: [main], key: /path}]
apt_from_admin: false  # closed network: only from the admin node, which serves the files of `bootstrap artifacts import`
journal_max_use: 512M  # most disk space for the journal
journal_retention: 14day  # age at which lines leave the journal
open_files: 65536  # default limit of open files
# Kernel settings of the network namespace. Containers have their own, so these are set everywhere.
sysctl:
  net.ipv4.ip_forward: 1  # pass on the packets of containers
  net.core.somaxconn: 4096  # connections that may wait at one port
  net.ipv4.conf.all.rp_filter: 2  # 2: a source address must be reachable through any interface
# Settings of the whole kernel. They are never set from a container, because that would change the host.
sysctl_host:
  vm.max_map_count: 262144  # memory maps per process; Elasticsearch needs this many
  vm.swappiness: 1  # how readily the kernel swaps
  vm.overcommit_memory: 1  # 1: never refuse a reservation of memory
  kernel.panic: 10  # seconds from a panic to the reboot
time_servers: []  # NTP servers, in addition to those of the distribution
