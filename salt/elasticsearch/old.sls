{%- set build = pillar.elasticsearch.artifact %}

# The previous release stays: it runs until its turn in the roll.
remove old releases of elasticsearch:
  releases.pruned:
    - name: /opt/elasticsearch-*/elasticsearch-*
    - current: /opt/{{ build }}/elasticsearch-{{ pillar.artifacts.files[build].version }}
    - kept: 2
    - onchanges:
      - once: unpack elasticsearch

remove old archives of elasticsearch:
  releases.pruned:
    - name: /var/cache/utopia/artifacts/elasticsearch-*
    - current: /var/cache/utopia/artifacts/{{ pillar.artifacts.files[build].file }}
    - kept: 1
    - onchanges:
      - once: unpack elasticsearch
