{%- set base = pillar.settings.base %}

limit the size of the journal:
  file.managed:
    - name: /etc/systemd/journald.conf.d/60-utopia.conf
    - source: salt://base/files/journald.conf
    - template: jinja
    - makedirs: True
    - context: {{ {'base': base} | json }}

restart the journal daemon:
  cmd.run:
    - name: systemctl restart systemd-journald.service
    - onchanges:
      - file: limit the size of the journal

raise the limits of users:
  file.managed:
    - name: /etc/security/limits.d/60-utopia.conf
    - source: salt://base/files/limits.conf
    - template: jinja
    - context: {{ {'base': base} | json }}

write the network settings of the kernel:
  file.managed:
    - name: /etc/sysctl.d/60-utopia-network.conf
    - source: salt://base/files/sysctl.conf
    - template: jinja
    - context: {{ {'settings': base.sysctl} | json }}

# The last file wins at a boot, and providers have files such as 99-hetzner.conf.
give precedence to the network settings of the kernel:
  file.symlink:
    - name: /etc/sysctl.d/99-utopia-network.conf
    - target: /etc/sysctl.d/60-utopia-network.conf

apply the network settings of the kernel:
  machine.tuned:
    - name: /etc/sysctl.d/60-utopia-network.conf
    - settings: {{ base.sysctl | json }}
    - require:
      - file: write the network settings of the kernel
