# Settings of the whole kernel. Local machines are containers that share one, so they leave these out.
{%- set base = pillar.settings.base %}

write the kernel settings of the host:
  file.managed:
    - name: /etc/sysctl.d/61-utopia-host.conf
    - source: salt://base/files/sysctl.conf
    - template: jinja
    - context: {{ {'settings': base.sysctl_host} | json }}

# The last file wins at a boot, and providers have files such as 99-hetzner.conf.
give precedence to the kernel settings of the host:
  file.symlink:
    - name: /etc/sysctl.d/99-utopia-host.conf
    - target: /etc/sysctl.d/61-utopia-host.conf

apply the kernel settings of the host:
  machine.tuned:
    - name: /etc/sysctl.d/61-utopia-host.conf
    - settings: {{ base.sysctl_host | json }}
    - require:
      - file: write the kernel settings of the host

switch swap off:
  machine.without_swap:
    - name: swap

keep swap off after a boot:
  file.replace:
    - name: /etc/fstab
    - pattern: '^([^#\n]\S*\s+\S+\s+swap\s.*)$'
    - repl: '# off, managed by Salt (salt/base/kernel.sls): \1'
    - ignore_if_missing: True

configure the clock:
  file.managed:
    - name: /etc/chrony/conf.d/60-utopia.conf
    - source: salt://base/files/chrony.conf
    - template: jinja
    - makedirs: True
    - context: {{ {'base': base} | json }}

synchronize the clock:
  units.running:
    - name: chrony
    - watch:
      - file: configure the clock
