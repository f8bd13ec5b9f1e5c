# This node has lost the role backup, or never had it. The backups at a former destination stay.
stop taking backups:
  units.stopped:
    - name: utopia-backup

forget the secrets and the records of utopia-backup:
  file.absent:
    - names:
      - /etc/systemd/system/utopia-backup.service
      - /etc/utopia-backup
      - /var/lib/utopia-backup
      - /var/lib/utopia/last-ready/utopia-backup.files
      - /var/lib/utopia/last-ready/utopia-backup.watched
      - /var/lib/utopia/restart-needed/utopia-backup
    - require:
      - units: stop taking backups
