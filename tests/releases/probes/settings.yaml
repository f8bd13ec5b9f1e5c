# The least that each service needs, with one of each nested record. The release adds its defaults.
services:
  scheduler: {master: "127.0.0.1:5050", hostname: control-1, new_relic_labels: "environment:prod"}
  router: {marathon_endpoints: ["http://127.0.0.1:8080"]}
  exporter: {bind: "127.0.0.1:9101", certificate: node.crt, key: node.key, login_file: login, log_index: {url: "http://127.0.0.1:9200"}}
  registry: {bind: "127.0.0.1:5000", certificate: node.crt, key: node.key, zookeeper: [], zookeeper_login_file: a, pull_login_file: b}
  console:
    environment: local
    domain: local.utopia
    bind: 127.0.0.1:0
    certificate: node.crt
    key: node.key
    url: https://utopia.localhost
    apps_url: http://{name}.localhost
    app_domains: [localhost]
    zookeeper: []
    zookeeper_login_file: login
    operator_password_file: password
    marathon: {urls: []}
    router: {urls: []}
    registry: {push: registry.localhost, pull: registry.localhost}
# Keys that no shipped topology has. They replace those of `prod`.
rare keys:
  driver:
    name: ssh
    user: debian
    key: id_ed25519
    sudo_password: ask
    jump: [{address: 192.0.2.1, user: gate, port: 22, key: id_gate, host_key: "SHA256:AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA"}]
    hosts:
      admin-1:
        user: deploy
        port: 2222
        key: id_admin
        sudo_password: ask
        jump: [{address: 192.0.2.2}]
        host_key: SHA256:AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA
  waivers: {swap: zram on these machines}
  providers: {marathon: marathon, ingress: bamboo, elasticsearch: elasticsearch, logs: fluentd}
