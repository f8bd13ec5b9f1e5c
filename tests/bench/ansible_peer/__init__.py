"""The other side of bench_ansible.py: a playbook that does what our states do."""

ROLES = ("admin", "zookeeper", "mesos-master", "marathon", "docker", "mesos-agent", "ingress")
