# cloud-init, boot scripts and, in a lab, Docker write the hosts file and the host name at each boot.

install what restores the names:
  file.managed:
    - name: /usr/lib/utopia/restore-names
    - source: salt://_modules/hosts_file.py
    - makedirs: True
{%- for unit, late in [('utopia-hosts.service', False), ('utopia-hosts-late.service', True)] %}

# A machine that never had the node's name is not renamed.
write {{ unit }}:
  file.managed:
    - name: /etc/systemd/system/{{ unit }}
    - source: salt://base/files/utopia-hosts.service
    - template: jinja
    - context: {late: {{ late }}}
    - require:
      - machine: check that the machine has its name
      - file: keep a copy of the hosts file
      - file: install what restores the names

start {{ unit }} at boot:
  file.symlink:
    - name: /etc/systemd/system/sysinit.target.wants/{{ unit }}
    - target: /etc/systemd/system/{{ unit }}
    - makedirs: True
    - require:
      - file: write {{ unit }}

repeat a failed run of {{ unit }}:
  units.retried:
    - name: {{ unit }}
    - require:
      - file: write {{ unit }}
{%- endfor %}

let cloud-init keep the identity of the machine:
  file.managed:
    - name: /etc/cloud/cloud.cfg.d/60-utopia.cfg
    - source: salt://base/files/cloud.cfg
    - makedirs: True
{%- if salt['file.find']('/usr/bin/google_set_hostname') %}

keep the host name when the network comes up:
  file.managed:
    - names:
      - /etc/dhcp/dhclient-enter-hooks.d/utopia-host-name
      - /etc/networkd-dispatcher/routable.d/google_hostname.sh
    - source: salt://base/files/keep-host-name
    - makedirs: True
    - mode: '0755'
    - dir_mode: '0755'
{%- endif %}
