{%- set links = pillar.settings['utopia-links'] %}

install the programs of utopia-links:
  pkg.installed:
    - pkgs: {{ links.packages | json }}
    - install_recommends: False
