install what removes truncated layers:
  file.managed:
    - name: /usr/lib/utopia/docker-layers
    - source: salt://docker/files/docker_layers.py
    - makedirs: True
    - mode: '0755'

remove truncated layers before each start of docker:
  file.managed:
    - name: /etc/systemd/system/docker.service.d/utopia-layers.conf
    - source: salt://docker/files/utopia-layers.conf
    - makedirs: True
    - require:
      - file: install what removes truncated layers

reload the unit of docker:
  units.reread:
    - name: docker
    - units: [docker.service]
    - require:
      - file: remove truncated layers before each start of docker
