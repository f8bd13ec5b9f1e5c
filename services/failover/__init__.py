"""One member of the store for the failover of databases: etcd, behind a gate that keeps databases apart."""
