{%- set zookeeper = pillar.settings.zookeeper %}

create the zookeeper user:
  user.present:
    - name: zookeeper
    - system: True
    - usergroup: True
    # It stays when data_dir moves: usermod refuses a user with processes.
    - home: {{ salt['user.info']('zookeeper').get('home', zookeeper.data_dir) | json }}
    - createhome: False
    - shell: /usr/sbin/nologin

# Only the jars: the daemon package of the distribution starts a server at once, with its data in /tmp,
# and systemd does not notice when that server dies.
install zookeeper:
  pkg.installed:
    - pkgs: {{ zookeeper.packages | json }}
    - install_recommends: False
