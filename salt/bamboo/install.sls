{%- set archive = pillar.artifacts.files.bamboo %}
{%- set folder = '/opt/bamboo-' ~ archive.version ~ '-' ~ archive.sha256[:16] %}

fetch bamboo:
  file.managed:
    - name: /var/cache/utopia/artifacts/{{ archive.file }}
    - source: {{ pillar.artifacts.url | default('file:///var/cache/utopia/artifacts') }}/{{ archive.file }}
    - source_hash: {{ archive.sha256 }}
    - makedirs: True

unpack bamboo:
  once.run:
    - name: >-
        set -e; mkdir -p {{ folder }};
        tar -xzf /var/cache/utopia/artifacts/{{ archive.file }} -C {{ folder }} --no-same-owner bamboo
    - mark: {{ folder }}/.whole
    - makes: [{{ folder }}]
    - require:
      - file: fetch bamboo

activate the release of bamboo:
  file.symlink:
    - name: /opt/bamboo
    - target: {{ folder }}
    - require:
      - once: unpack bamboo

record the release of bamboo:
  file.managed:
    - name: /var/lib/utopia/bamboo-release
    - contents: {{ archive.sha256 }}
    - require:
      - file: activate the release of bamboo
