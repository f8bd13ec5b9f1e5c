install WireGuard:
  pkg.installed:
    - pkgs: {{ pillar.settings.wireguard.packages | json }}
    - install_recommends: False
