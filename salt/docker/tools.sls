install what restarts docker without a failed request:
  file.managed:
    - name: /usr/lib/utopia/restart/docker
    - source: salt://docker/files/restart
    - makedirs: True
    - mode: '0755'

install what checks the network of docker:
  file.managed:
    - name: /usr/lib/utopia/docker-network
    - source: salt://docker/files/network
    - template: jinja
    - makedirs: True
    - mode: '0755'
    - context: {{ {'config': dict(salt['docker_settings.merged']() | dictsort | selectattr(0, 'in', ['bridge', 'iptables', 'ip-masq']))} | json }}
