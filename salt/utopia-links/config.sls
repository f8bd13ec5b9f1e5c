# Executors and the node's proof also read this file.
configure utopia-links:
  file.managed:
    - name: /etc/utopia-links/config.json
    - source: salt://utopia-links/files/config.json
    - template: jinja
    - makedirs: True
