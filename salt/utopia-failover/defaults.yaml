# The store in which databases with a standby elect their primary: Debian's etcd, behind a gate that keeps them apart.
packages: [etcd-server]  # Debian packages to install
