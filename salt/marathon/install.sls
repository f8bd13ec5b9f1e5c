{%- set marathon = pillar.settings.marathon %}
{%- set archive = pillar.artifacts.files.marathon %}
{%- set folder = '/opt/marathon-' ~ archive.version ~ '-' ~ archive.sha256[:16] %}

create the marathon user:
  user.present:
    - name: marathon
    - system: True
    - usergroup: True
    - home: /nonexistent
    - createhome: False
    - shell: /usr/sbin/nologin

fetch marathon:
  file.managed:
    - name: /var/cache/utopia/artifacts/{{ archive.file }}
    - source: {{ pillar.artifacts.url | default('file:///var/cache/utopia/artifacts') }}/{{ archive.file }}
    - source_hash: {{ archive.sha256 }}
    - makedirs: True

unpack marathon:
  once.run:
    - name: >-
        set -e; mkdir -p {{ folder }};
        tar -xzf /var/cache/utopia/artifacts/{{ archive.file }} -C {{ folder }} --strip-components=1 --no-same-owner
    - mark: {{ folder }}/.whole
    - makes: [{{ folder }}]
    - require:
      - file: fetch marathon

activate the release of marathon:
  file.symlink:
    - name: /opt/marathon
    - target: {{ folder }}
    - require:
      - once: unpack marathon

record the release of marathon:
  file.managed:
    - name: /var/lib/utopia/marathon-release
    - contents: {{ archive.sha256 }}
    - require:
      - file: activate the release of marathon
