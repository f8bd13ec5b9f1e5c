install what frees the ports of stale endpoints:
  file.managed:
    - name: /usr/lib/utopia/docker-ports
    - source: salt://docker/files/ports
    - makedirs: True
    - mode: '0755'

free the ports of stale endpoints after each start of docker:
  file.managed:
    - name: /etc/systemd/system/docker.service.d/utopia-ports.conf
    - source: salt://docker/files/utopia-ports.conf
    - makedirs: True
    - require:
      - file: install what frees the ports of stale endpoints
    - require_in:
      - units: reload the unit of docker
