{%- set base = pillar.settings.base %}

create the folders of the platform:
  file.directory:
    - names: [/etc/utopia, /var/lib/utopia/restart-needed, /var/cache/utopia/artifacts]
    - makedirs: True
    - mode: '0755'

let only Salt start services:
  file.managed:
    - name: /usr/sbin/policy-rc.d
    - source: salt://base/files/policy-rc.d
    - mode: '0755'

disable new services until their role starts them:
  file.managed:
    - name: /etc/systemd/system-preset/10-utopia.preset
    - source: salt://base/files/utopia.preset
    - makedirs: True

install what finishes an interrupted installation:
  file.managed:
    - name: /usr/lib/utopia/finish-packages
    - source: salt://base/files/finish-packages
    - makedirs: True
    - mode: '0755'

finish an interrupted installation:
  packages.finished:
    - name: /usr/lib/utopia/finish-packages
    - require:
      - file: let only Salt start services
      - file: install what finishes an interrupted installation

install the packages of the roles:
  packages.gathered:
    - require:
      - packages: finish an interrupted installation
      - file: disable new services until their role starts them

install base packages:
  pkg.installed:
    - pkgs: {{ base.packages | json }}
    - install_recommends: False
    - require:
      - packages: finish an interrupted installation
