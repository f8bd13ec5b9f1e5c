{%- set elasticsearch = pillar.settings.elasticsearch %}
{%- set files = pillar.artifacts.files %}
{%- set build = 'elasticsearch-full' if 'elasticsearch-full' in files else 'elasticsearch-small' %}
{%- set artifact = files[build] %}

create the elasticsearch user:
  user.present:
    - name: elasticsearch
    - system: True
    - usergroup: True
    # It stays when data_dir moves: usermod refuses a user with processes.
    - home: {{ salt['user.info']('elasticsearch').get('home', elasticsearch.data_dir) | json }}
    - createhome: False
    - shell: /usr/sbin/nologin

install the tools that unpack elasticsearch:
  pkg.installed:
    - pkgs: {{ elasticsearch.packages | json }}
    - install_recommends: False

fetch elasticsearch:
  file.managed:
    - name: /var/cache/utopia/artifacts/{{ artifact.file }}
    - source: {{ pillar.artifacts.url | default('file:///var/cache/utopia/artifacts') }}/{{ artifact.file }}
    - source_hash: {{ artifact.sha256 }}
    - makedirs: True

# Both builds of a release contain a folder with the same name.
{%- set home = '/opt/' ~ build ~ '/elasticsearch-' ~ artifact.version %}
unpack elasticsearch:
  once.run:
    - name: >-
        set -e; umask 022; mkdir -p /opt/{{ build }}; cd /opt/{{ build }};
        {{ 'unzip -qo' if artifact.file.endswith('.zip') else 'tar --no-same-owner -xf' }} /var/cache/utopia/artifacts/{{ artifact.file }}
    - mark: {{ home }}/.whole
    - makes: [{{ home }}]
    - require:
      - file: fetch elasticsearch
      - pkg: install the tools that unpack elasticsearch
{%- set library = salt['pillar.get']('artifacts:files:open-files') %}
{%- if library %}

# Local machines only, with the setting lab_pretend_open_files.
install the library that hides the limit of open files:
  file.managed:
    - name: /usr/lib/utopia/open-files.so
    - source: {{ pillar.artifacts.url | default('file:///var/cache/utopia/artifacts') }}/{{ library.file }}
    - source_hash: {{ library.sha256 }}
    - makedirs: True
{%- endif %}
