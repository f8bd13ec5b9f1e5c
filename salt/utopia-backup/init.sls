include:
  - utopia-backup.install
  - utopia-backup.config
  - utopia-backup.service
