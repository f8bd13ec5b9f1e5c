{%- set mesos = pillar.settings.mesos %}
{%- set artifact = pillar.artifacts.files.mesos %}

create the mesos user:
  user.present:
    - name: mesos
    - system: True
    - usergroup: True
    - home: /var/lib/mesos
    - createhome: False
    - shell: /usr/sbin/nologin

fetch the mesos package:
  file.managed:
    - name: /var/cache/utopia/artifacts/{{ artifact.file }}
    - source: {{ pillar.artifacts.url | default('file:///var/cache/utopia/artifacts') }}/{{ artifact.file }}
    - source_hash: {{ artifact.sha256 }}
    - makedirs: True

# An upgrade uses dpkg, which installs no new dependencies.
install the library that opens the secrets of mesos tasks:
  pkg.installed:
    - pkgs: {{ mesos.packages | json }}
    - install_recommends: False

install mesos:
  pkg.installed:
    - sources:
      - {{ mesos.package }}: /var/cache/utopia/artifacts/{{ artifact.file }}
    - refresh: False
    - install_recommends: False
    - require:
      - file: fetch the mesos package
      - pkg: install the library that opens the secrets of mesos tasks

# A new build can have the same version, so compare the checksum.
install the fetched mesos package:
  once.run:
    - name: dpkg --install /var/cache/utopia/artifacts/{{ artifact.file }}
    - mark: /var/lib/utopia/mesos-{{ artifact.sha256[:16] }}
    - makes: [/usr/lib/utopia-mesos, /usr/sbin/mesos-master, /usr/sbin/mesos-agent]
    - done_by: install mesos
    - require:
      - pkg: install mesos
