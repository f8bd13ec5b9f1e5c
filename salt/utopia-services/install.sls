{%- set utopia_services = pillar.settings['utopia-services'] %}
{%- set wheels = pillar.artifacts.files['service-wheels'] %}
{%- set made = utopia_services.folder ~ '/python/.made-of-' ~ wheels.sha256[:16] ~ '-' ~ grains.oscodename %}

install python for the services:
  pkg.installed:
    - pkgs: {{ utopia_services.packages | json }}
    - install_recommends: False

fetch the wheels of the services:
  file.managed:
    - name: /var/cache/utopia/artifacts/{{ wheels.file }}
    - source: {{ pillar.artifacts.url | default('file:///var/cache/utopia/artifacts') }}/{{ wheels.file }}
    - source_hash: {{ wheels.sha256 }}
    - makedirs: True

create the folder of the services:
  file.directory:
    - name: {{ utopia_services.folder }}/releases
    - makedirs: True
    - mode: '0755'

# With its stamp, the installer would keep a damaged environment.
create the python environment of the services:
  once.run:
    - name: >-
        set -e; folder=$(mktemp -d); trap 'rm -rf "$folder"' EXIT;
        tar -xf /var/cache/utopia/artifacts/{{ wheels.file }} -C "$folder";
        truncate --no-create --size=0 {{ utopia_services.folder }}/python/.stamp;
        sh "$folder/install.sh" "$folder" {{ utopia_services.folder }}/python aiohttp.web;
        {{ utopia_services.folder }}/python/bin/python -m compileall -q {{ utopia_services.folder }}/python/lib
    - mark: {{ made }}
    - makes: [{{ utopia_services.folder }}/python]
    - require:
      - pkg: install python for the services
      - file: fetch the wheels of the services
      - file: create the folder of the services
