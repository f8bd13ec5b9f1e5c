---
# What `bootstrap uninstall` deletes, besides the `footprint` in each salt/*/component.yaml, which has the same keys.
# tests/states/test_uninstall.py fails if a state writes something that none of them lists.
# Units are found by their first line and their names. salt/base/shared.yaml has the files that we share with the owner.
#
#   paths     files, and folders with their content. `*` matches within a name, and {a,b} stands for both
#   users     users, and the groups of the same names
#   units     units of packages that we start
#   signs     paths that prove the component, besides its units and the files that say "managed by Salt"
#   folders   setting -> our entries in that folder. The default folder goes whole, and one of your choice stays
#   data      what stays without --delete-data, as a path or as SETTING/NAME
#   backups   the same for --delete-backups

# Names that only this platform uses. They go from every host, whatever components it has.
platform:
  signs: [/var/lib/utopia, /etc/utopia, /var/cache/utopia, /srv/utopia/salt, /opt/saltstack/salt/.stamp]
  paths:
    - /etc/{utopia,edge-address,elasticsearch-exporter,elasticsearch-retention,log-shipper}
    - /etc/utopia-{backup,console,data,exporter,failover,links,registry,role-data,router,scheduler}
    - /etc/systemd/system/haproxy.service.d/edge-address.conf
    - /etc/systemd/system/utopia_background.slice
    - /etc/systemd/system-generators/utopia-pace
    - /opt/{utopia/services,utopia-build,elasticsearch-full,elasticsearch-small,marathon-link}
    - /srv/utopia/{apt,artifacts,converged,pillar,salt}
    - /usr/lib/utopia
    - /usr/local/sbin/{bamboo-reload,elasticsearch-retention}
    - /var/cache/utopia
    - /var/lib/{,private/}{docker-images,edge-address,log-aggregator,log-shipper,node-proof}
    - /var/lib/{,private/}utopia-{backup,data-seen,failover,links,pending,router,scheduler}
    - /var/log/utopia-updates.log
    - /var/tmp/utopia-salt.??????
    - /run/utopia{,-artifacts,-firewall.nft,-links,-salt-master,-salt-minion,-seals,-secrets,-states.unfinished,-waits}
    - /run/utopia-docker-{ports,version}
    - /run/utopia-{failover,kept,packages,states.urgent}
  users: [elasticsearch-exporter, haproxy-admin, log-shipper, utopia-console, utopia-exporter, utopia-scheduler]
  data: [/var/lib/utopia-data, /var/lib/utopia-kept]
  backups: ["/var/lib/utopia-own-backups/{config,data,index,keys,locks,snapshots,wal,damaged,.incoming}"]

components:
  salt:  # `bootstrap` installs it
    signs: [/etc/salt/minion.d/utopia.conf, /opt/saltstack/salt/.stamp]
    paths:
      - /etc/salt/{api-users,master,minion,minion.d/_schedule.conf,minion.d/utopia.conf,pki}
      - /etc/salt/salt-{api,master,minion}
      - /opt/saltstack/salt{,.old}
      - /var/{cache,log}/salt
