# managed by Salt - edit salt/elasticsearch/files/elasticsearch.yml.jinja
cluster.name: originals
node.name: control-1
network.host: 10.20.0.11
http.port: 9200
transport.port: 9300
path.data: /var/lib/elasticsearch
path.logs: /var/log/elasticsearch
path.repo: [/var/lib/elasticsearch-snapshots]
discovery.seed_providers: file
action.destructive_requires_name: true
cluster.routing.allocation.disk.watermark.flood_stage: "95%"
cluster.routing.allocation.disk.watermark.high: "90%"
cluster.routing.allocation.disk.watermark.low: "85%"
node.store.allow_mmap: true
xpack.security.enabled: true
# Users are in a file, also the operator. The server's built-in users have random passwords.
xpack.security.authc.reserved_realm.enabled: false
xpack.security.authc.realms.file.file1.order: 0
xpack.security.transport.ssl.enabled: true
xpack.security.transport.ssl.key: /etc/elasticsearch/tls/node.key
xpack.security.transport.ssl.certificate: /etc/elasticsearch/tls/node.crt
xpack.security.transport.ssl.certificate_authorities: [/etc/elasticsearch/tls/ca.crt]
xpack.security.http.ssl.enabled: true
xpack.security.http.ssl.key: /etc/elasticsearch/tls/node.key
xpack.security.http.ssl.certificate: /etc/elasticsearch/tls/node.crt
xpack.security.http.ssl.certificate_authorities: [/etc/elasticsearch/tls/ca.crt]
xpack.security.transport.ssl.verification_mode: full
