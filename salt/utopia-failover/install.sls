# The package's own unit starts a store without TLS or logins.
disable the packaged etcd unit:
  file.symlink:
    - name: /etc/systemd/system/etcd.service
    - target: /dev/null

install etcd:
  pkg.installed:
    - pkgs: {{ pillar.settings['utopia-failover'].packages | json }}
    - install_recommends: False
    - require:
      - file: disable the packaged etcd unit
