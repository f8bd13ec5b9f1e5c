{%- set utopia_registry = pillar.settings['utopia-registry'] %}
{%- for unit in ['utopia-registry.service', 'docker-registry.service'] %}

write {{ unit }}:
  file.managed:
    - name: /etc/systemd/system/{{ unit }}
    - source: salt://utopia-registry/files/{{ unit }}
    - template: jinja
    - context: {{ {'registry': utopia_registry} | json }}
{%- endfor %}

let systemd know the unit of docker-registry:
  units.reread:
    - units: [docker-registry.service]

mark utopia-registry for a restart when it runs with old files:
  restart.marked:
    - name: utopia-registry
    - files:
      - /etc/systemd/system/utopia-registry.service
      - /etc/systemd/system/docker-registry.service
      - /etc/utopia-registry/config.json
      - /etc/utopia-registry/storage.yml
      - /etc/utopia-registry/node.crt
      - /etc/utopia/ca.crt
{%- for file in pillar.registry.logins %}
      - /etc/utopia-registry/{{ file }}-login
{%- endfor %}
      - /var/lib/dpkg/info/docker-registry.list
      - /var/cache/utopia/artifacts/{{ pillar.artifacts.files['base-image'].file }}
      - /opt/utopia/services/part-utopia-registry
      - /opt/utopia/services/python/.stamp

start docker-registry:
  units.running:
    - name: docker-registry
    - require:
      - file: write storage.yml of utopia-registry
      - file: write docker-registry.service

start utopia-registry:
  units.running:
    - name: utopia-registry
    - require:
      - units: start docker-registry
      - file: write utopia-registry.service
      - file: write config.json of utopia-registry
      - file: fetch the base image that the registry offers
      - file: record the version of utopia-registry

wait until utopia-registry is ready:
  readiness.wait:
    - name: registry
    - unit: utopia-registry
    - require:
      - units: start utopia-registry

report whether utopia-registry waits for a restart:
  restart.pending:
    - name: utopia-registry
