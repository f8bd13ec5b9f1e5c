{%- set docker = pillar.settings.docker %}

install what restarts docker without a failed request:
  file.managed:
    - name: /usr/lib/utopia/restart/docker
    - source: salt://docker/files/restart
    - makedirs: True
    - mode: '0755'

mark docker for a restart when it runs with old files:
  restart.marked:
    - name: docker
    - files:
      - /etc/docker/daemon.json
      - /var/lib/dpkg/info/docker.io.list

start docker:
  units.running:
    - name: docker
    - require:
      - file: configure docker

wait until docker is ready:
  readiness.wait:
    - name: docker
    - require:
      - units: start docker
{%- set image = salt['pillar.get']('artifacts:files:task-image') %}
{%- if image %}

load the task image:
  engine.loaded:
    - name: {{ image.image }}
    - archive: /var/cache/utopia/artifacts/{{ image.file }}
    - require:
      - file: fetch the task image
      - readiness: wait until docker is ready
{%- endif %}

report whether docker waits for a restart:
  restart.pending:
    - name: docker
