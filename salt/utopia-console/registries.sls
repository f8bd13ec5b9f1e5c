# The console reads this file for each lookup, so a new password restarts no console.
give utopia-console the logins and CAs of other registries:
  file.managed:
    - name: /etc/utopia-console/registries.json
    - source: salt://utopia-console/files/registries.json
    - template: jinja
    - user: utopia-console
    - mode: '0600'
    - show_changes: False
