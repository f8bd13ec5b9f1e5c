---
# What we share with a host's owner and with other tools, by component. Preflight checks these entries, and
# originals.sls copies them. tests/states/test_shared.py fails for a path of a state that is neither here nor ours alone.
#
#   merged     files in which the owner's part stays
#   replaced   files that become ours. Preflight stops if the owner has written or changed one
#   units      the same for units in /etc/systemd/system. Preflight also stops if one of that name runs
#   folder     we write more files there. It is copied whole before we write the first one
#   beside     files of ours in folders that other tools fill too. `*` also matches `/`
#   overrides  kind of settings -> the owner's files. Preflight stops if one has another value than ours
base:
  merged: [/etc/hosts, /etc/hostname, /etc/fstab]
  replaced: [/usr/sbin/policy-rc.d]
  beside:
    - /etc/apt/apt.conf.d/60-utopia
    - /etc/chrony/conf.d/60-utopia.conf
    - /etc/cloud/cloud.cfg.d/60-utopia.cfg
    - /etc/dhcp/dhclient-enter-hooks.d/utopia-host-name
    - /etc/networkd-dispatcher/routable.d/google_hostname.sh
    - /etc/security/limits.d/60-utopia.conf
    - /etc/sysctl.d/??-utopia-*.conf
    - /etc/systemd/journald.conf.d/60-utopia.conf
    - /etc/systemd/system-preset/10-utopia.preset
  overrides:
    sysctl: [/etc/sysctl.d/*.conf, /etc/sysctl.conf]
    journal: [/etc/systemd/journald.conf, /etc/systemd/journald.conf.d/*.conf]
    limits: [/etc/security/limits.conf, /etc/security/limits.d/*.conf]
alertmanager:
  replaced: [/etc/alertmanager/alertmanager.yml]
  units: [alertmanager, prometheus-alertmanager]
  folder: /etc/alertmanager
artifact-server:
  replaced: [/etc/nginx/nginx.conf]
  units: [nginx]
bamboo:
  replaced: [/var/bamboo/haproxy.cfg.tmpl]
  units: [bamboo]
  folder: /var/bamboo
docker:
  merged: [/etc/docker/daemon.json]
  beside: [/etc/docker/certs.d/*, /etc/docker/images.json]
elasticsearch:
  replaced: [/etc/elasticsearch/elasticsearch.yml]
  units: [elasticsearch]
  folder: /etc/elasticsearch
elasticsearch-exporter:
  units: [elasticsearch-exporter, prometheus-elasticsearch-exporter]
fluentd:
  replaced: [/etc/fluent/fluentd.conf, /etc/default/fluentd]
  units: [fluentd, rsyslog]
  folder: /etc/fluent
haproxy:
  replaced: [/etc/haproxy/start.cfg]
  units: [haproxy]
  folder: /etc/haproxy
marathon:
  replaced: [/etc/marathon/java.args]
  units: [marathon]
  folder: /etc/marathon
mesos-agent:
  replaced: [/etc/mesos/agent.env]
  units: [mesos-agent]
  folder: /etc/mesos
mesos-master:
  replaced: [/etc/mesos/master.env]
  units: [mesos-master]
  folder: /etc/mesos
newrelic-infra:
  replaced: [/etc/newrelic-infra.yml, /etc/apt/sources.list.d/newrelic-infra.sources]
  folder: /etc/newrelic-infra
  beside: [/usr/share/keyrings/newrelic-infra*, /etc/systemd/system/newrelic-infra.service.d/watch.conf]
node-exporter:
  units: [node-exporter, prometheus-node-exporter]
prometheus:
  replaced: [/etc/prometheus/prometheus.yml]
  units: [prometheus]
  folder: /etc/prometheus
rsyslog:
  units: [rsyslog, fluentd]
utopia-registry:
  units: [docker-registry]
zookeeper:
  replaced: [/etc/zookeeper/zoo.cfg]
  units: [zookeeper]
  folder: /etc/zookeeper
