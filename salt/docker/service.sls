{%- set docker = pillar.settings.docker %}

mark docker for a restart when it runs with old files:
  restart.marked:
    - name: docker
    - files:
      - /etc/docker/daemon.json
      - /var/lib/dpkg/info/docker.io.list

# Docker starts it too, but only at its own start.
start containerd:
  units.running:
    - name: containerd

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

repair the network of docker:
  engine.connected:
    - name: docker
    - require:
      - file: install what checks the network of docker
      - readiness: wait until docker is ready

report whether docker waits for a restart:
  restart.pending:
    - name: docker
