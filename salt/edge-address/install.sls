# Debian's own unit stays idle, because /etc/keepalived has no configuration.
install keepalived:
  pkg.installed:
    - pkgs: {{ pillar.settings['edge-address'].packages | json }}
    - install_recommends: False
