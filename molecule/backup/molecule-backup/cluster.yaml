---
# Role backup, which the destination gives to the admin node. The platform has only ZooKeeper.
driver: {name: docker, image_of: local}  # the machine image of that environment, so that none of its own is baked
domain: molecule-backup.utopia
network: 172.30.56.160/28
production: false

nodes:
  admin-1: {address: 172.30.56.162, roles: [admin]}
  control-1: {address: 172.30.56.163, roles: [zookeeper], zookeeper_id: 1}

settings:
  # It stays empty. Backups there would outlive the scenario's password.
  utopia-backup: {destination: /var/tmp/utopia-molecule-backup, every: never}
