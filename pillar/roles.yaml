---
# The role table: the tasks that a node can have. Plain YAML without templates.
#
#   components  folders under salt/, applied in this order
#   needs       roles that must run first, on any node
#   after       roles that come first if the cluster has them
#   beside      roles that must be on the same node
#   counts      allowed numbers of nodes; default: any
#   ports       ports that the role listens on: name: number/protocol
#   callers     port: who connects to it: roles, `nodes` (all), `operator` (the machine with `bootstrap`), `users`
#               (people who call applications), or `network` (every address of the topology's network, for what a new
#               node needs before the others know it); default: all nodes. The firewall of each node lets nobody else in
#   connections port: how many connections one address may have. The firewall counts them for programs that do not
#   probe       readiness probe in salt/_modules/readiness.py; default: none
#   restart     service: how many nodes may restart it at once ("1", "10%"); followers restart before the leader
#   secrets     names of the secrets that nodes with this role receive. They are generated, except given-...: the
#               operator puts these into the state folder. Each agent's agent-secrets-key is derived from secrets-key
#   artifacts   names of files in pillar/artifacts.yaml that its nodes receive
#   pages       web pages and APIs: name: {port: a name of ports, scheme, path, user, secret}. Without that secret in the
#               row or the provider, there is no login
#   site        host name at the edge, without applications and without Marathon: name (NAME.{domain}), port, and health, a
#               path that answers 200 while a node can serve. The port speaks TLS
#   certificate names in the certificate that its nodes get from the environment's CA; {domain} is the environment's
#   requires    checked by preflight: memory (MiB; the sum over a node's roles), disk (path: free GiB), data (folders that
#               must be empty or ours), run (folders with programs: no noexec), modules (of the kernel), map_count
#               (vm.max_map_count), open_files, swap: false. A path is absolute, or a setting (component.key)
#   providers   programs that can fill the role. The first is the default and needs only files that can be downloaded or
#               built. cluster.yaml can choose another. A list of names, or name: additions to the row
#               (components, restart, secrets, artifacts, tls, with)
#   tls         of a provider: ports where its HTTP needs TLS
#   with        of a provider: role: additions for nodes that also have that role (components, restart). They get their
#               own phase, ROLE+OTHER
#
# Every node has the role base. The admin node has the role backup if the setting utopia-backup.destination is set.
# Every edge has the role edge-address if the setting edge-address.address is set.
roles:
  base:
    summary: Host baseline under every other role
    components: [base, firewall, node-proof]
    ports: {ssh: 22/tcp}
    callers: {ssh: [operator]}
    requires: {memory: 512, disk: {/var: 2, /opt: 1}, run: [/opt]}

  admin:
    summary: Salt master and API, and the server of artifacts
    components: [artifact-server]
    counts: [1]
    ports: {salt-publish: 4505/tcp, salt-return: 4506/tcp, salt-api: 8000/tcp, artifacts: 8443/tcp}
    callers: {salt-publish: [network], salt-return: [network], salt-api: [operator], artifacts: [network, operator]}
    connections: {salt-publish: 1000, salt-return: 1000}
    probe: artifact-server
    secrets: [salt-api]
    requires: {memory: 1024, disk: {artifact-server.root: 2}}
    pages:
      artifacts: {port: artifacts, scheme: https}

  zookeeper:
    summary: Ensemble that elects leaders and keeps configuration
    components: [java, zookeeper]
    counts: [1, 3, 5]
    ports: {client: 2181/tcp, secure: 2281/tcp, peer: 2888/tcp, election: 3888/tcp}
    callers:
      client: [mesos-master, mesos-agent, marathon, ingress, operator]  # Mesos, Marathon and Bamboo have no TLS
      secure: [marathon, ingress, elasticsearch, console, registry, backup, operator]
      peer: [zookeeper]
      election: [zookeeper]
    probe: zookeeper
    restart: {zookeeper: "1"}
    secrets: [zookeeper-super]
    certificate: ["zookeeper.{domain}"]
    requires:
      memory: 1024
      disk: {zookeeper.data_dir: 5, zookeeper.log_dir: 5}
      data: [zookeeper.data_dir, zookeeper.log_dir]
    providers: [zookeeper]

  docker:
    summary: Container engine, and names for its containers
    components: [container-names, docker]
    needs: [admin]
    probe: docker
    restart: {container-names: "25%", docker: "10%"}
    artifacts: [task-image]
    requires: {memory: 256, disk: {/var/lib/docker: 20}, run: [/var/lib/docker], modules: [overlay]}
    providers: [docker]

  mesos-master:
    summary: Offers the agents' resources to frameworks; one leads, the others stand by
    components: [mesos, mesos-master]
    needs: [admin, zookeeper]
    counts: [1, 3, 5]
    ports: {http: 5050/tcp}
    callers: {http: [mesos-master, mesos-agent, marathon, console, operator]}
    connections: {http: 1000}
    probe: mesos-master
    restart: {mesos-master: "1"}
    secrets: [zookeeper-mesos, mesos-agent, mesos-framework, mesos-operator, mesos-reader]
    requires: {memory: 1024, disk: {mesos-master.flags.work_dir: 2}, data: [mesos-master.flags.work_dir]}
    artifacts: [mesos]
    pages:
      state: {port: http, path: /master/state, user: operator, secret: mesos-operator}
    providers: [mesos]

  mesos-agent:
    summary: Runs tasks, in Docker containers or as commands
    components: [mesos, mesos-agent]
    needs: [mesos-master]
    beside: [docker]
    ports: {http: 5051/tcp, data: 5052/tcp}
    callers: {http: [mesos-master, console, operator], data: [console, backup, operator]}
    connections: {http: 1000}
    probe: mesos-agent
    restart: {mesos-agent: "10%"}
    secrets: [mesos-agent, mesos-reader, mesos-executor-key, registry-pull, agent-secrets-key]
    certificate: ["agent.{domain}"]
    requires:
      memory: 512
      disk: {mesos-agent.flags.work_dir: 10}
      data: [mesos-agent.flags.work_dir]
      run: [mesos-agent.flags.work_dir]
    artifacts: [mesos]
    providers: [mesos]

  marathon:
    summary: Runs applications and keeps them running; one leads, the others pass requests on to it
    components: []
    needs: [mesos-master]
    counts: [1, 3, 5]
    ports: {http: 8080/tcp}
    callers: {http: [marathon, ingress, console, backup, operator]}
    probe: marathon
    secrets: [zookeeper-marathon, mesos-framework, marathon-operator]
    requires: {memory: 1024}
    certificate: ["marathon.{domain}"]
    pages:
      apps: {port: http, path: /v2/apps, user: operator, secret: marathon-operator}
    providers:
      utopia-scheduler:
        components: [utopia-services, utopia-scheduler]
        restart: {utopia-scheduler: "1"}
        tls: [http]
        secrets: [secrets-key]
        artifacts: [service-wheels, services]
      marathon:
        components: [java, marathon]
        restart: {marathon: "1"}
        artifacts: [marathon]

  ingress:
    summary: Where applications are reached by their host names
    components: [haproxy]
    needs: [admin, zookeeper]
    ports: {http: 80/tcp, https: 443/tcp, api: 8000/tcp}
    callers: {http: [users, operator], https: [users, operator], api: [console, operator]}
    probe: ingress
    restart: {haproxy: "1"}
    secrets: [haproxy-stats]
    requires: {memory: 512}
    certificate: ["*.{domain}", "{domain}", localhost, hello.localhost]  # clients reject *.localhost
    pages:
      rules: {port: api, path: /api/services, user: operator, secret: router-api}
    providers:
      utopia-router:
        components: [utopia-services, utopia-router]
        restart: {utopia-router: "1"}
        tls: [api]
        secrets: [router-api, zookeeper-router]
        artifacts: [service-wheels, services]
      bamboo:
        components: [bamboo]
        restart: {bamboo: "1"}
        artifacts: [bamboo]

  edge-address:
    summary: One address for all edges; one holds it, and another takes it over
    components: [edge-address]
    needs: [ingress]
    ports: {report: 840/tcp}  # applications get no port below 1024
    callers: {report: [edge-address, operator]}
    probe: edge-address
    restart: {edge-address: "1"}

  elasticsearch:
    summary: Index in which every container's log lines are found
    components: [java, elasticsearch, elasticsearch-retention]
    needs: [admin, zookeeper]
    counts: [1, 3, 5]
    ports: {http: 9200/tcp, transport: 9300/tcp}
    callers: {http: [nodes, operator], transport: [elasticsearch]}
    probe: elasticsearch
    restart: {elasticsearch: "1"}
    secrets:
      - zookeeper-elasticsearch
      - elasticsearch-operator
      - elasticsearch-monitor
      - elasticsearch-shipper
      - elasticsearch-reader
      - elasticsearch-retention
    certificate: ["elasticsearch.{domain}"]
    pages:
      health: {port: http, scheme: https, path: /_cluster/health, user: operator, secret: elasticsearch-operator}
    requires:
      memory: 2048
      disk: {elasticsearch.data_dir: 20}
      data: [elasticsearch.data_dir]
      map_count: 262144
      open_files: 65535
      swap: false
    providers:
      elasticsearch-small:
        artifacts: [elasticsearch-small]
      elasticsearch:
        artifacts: [elasticsearch-full]

  console:
    summary: Where developers deploy with `utopia`; one leads the deployments, all answer
    components: [utopia-services, utopia-console]
    needs: [marathon, ingress]
    ports: {https: 8070/tcp}
    callers: {https: [ingress, operator]}
    probe: console
    restart: {utopia-console: "1"}
    secrets:
      - zookeeper-console
      - console-operator
      - marathon-operator
      - mesos-reader
      - router-api
      - elasticsearch-reader
      - prometheus-operator
      - registry-pull
      - given-login-client-secret
    artifacts: [service-wheels, services]
    site: {name: utopia, port: https, health: /health}
    certificate: ["console.{domain}"]
    requires: {memory: 256}
    pages:
      console: {port: https, scheme: https, path: /, user: operator, secret: console-operator}

  registry:
    summary: Container images, pushed by developers and pulled by the agents
    components: [utopia-services, utopia-registry, registry-garbage]
    needs: [admin, zookeeper]
    counts: [1]
    ports: {https: 5000/tcp}
    callers: {https: [ingress, mesos-agent, console, backup, operator]}
    probe: registry
    restart: {utopia-registry: "1"}
    secrets: [zookeeper-console, registry-pull, registry-backup]
    artifacts: [base-image, service-wheels, services]
    site: {name: registry, port: https, health: /health}
    certificate: ["registry.{domain}"]
    requires: {memory: 256, disk: {utopia-registry.data_dir: 20}}
    pages:
      images: {port: https, scheme: https, path: /v2/_catalog, user: agent, secret: registry-pull}

  log-aggregator:
    summary: Takes the lines of all nodes' shippers, keeps them on disk and writes them into the index
    components: [fluent-package, fluentd-aggregator]
    needs: [elasticsearch]
    ports: {forward: 24224/tcp}
    callers: {forward: [logs]}
    probe: log-aggregator
    restart: {fluentd-aggregator: "1"}
    secrets: [elasticsearch-shipper, fluentd-shared-key]
    artifacts: [fluent-package]
    certificate: ["log-aggregator.{domain}"]
    requires: {memory: 2048, disk: {fluentd-aggregator.state_dir: 10}}
    providers: [fluentd]

  logs:
    summary: Ships the lines of containers, tasks, services and the edge into the index
    components: []
    needs: [elasticsearch]
    after: [log-aggregator]
    probe: logs
    secrets: [elasticsearch-shipper]
    providers:
      rsyslog:
        components: [rsyslog, log-canary]  # the canary uses the shipper's group
        restart: {rsyslog: "50%"}
      fluentd:
        components: [fluent-package, fluentd, log-canary]
        restart: {fluentd: "50%"}
        secrets: [fluentd-shared-key]
        artifacts: [fluent-package]

  monitoring:
    summary: Publishes the metrics of its node, the services there and their containers
    components: []
    needs: [admin]
    ports: {exporter: 9105/tcp}
    callers: {exporter: [alerts, operator]}
    probe: monitoring
    certificate: ["monitoring.{domain}"]
    providers:
      prometheus:
        components: [utopia-services, node-exporter, utopia-exporter]
        restart: {node-exporter: "10%", utopia-exporter: "10%"}
        with:
          elasticsearch: {components: [elasticsearch-exporter], restart: {elasticsearch-exporter: "10%"}}
        secrets: [monitoring-scrape]
        artifacts: [service-wheels, services]
      newrelic:
        components: [newrelic-infra]
        restart: {newrelic-infra: "10%"}
        secrets: [given-newrelic-license]
        artifacts: [newrelic-key]

  alerts:
    summary: Collects the metrics of all nodes, keeps them for a while, and raises alerts
    components: [prometheus, alertmanager]
    needs: [monitoring]
    counts: [1]
    ports: {prometheus: 9090/tcp, alertmanager: 9093/tcp}
    callers: {prometheus: [console, operator], alertmanager: [alerts, operator]}
    probe: prometheus
    restart: {prometheus: "1", alertmanager: "1"}
    secrets: [monitoring-scrape, prometheus-operator]
    certificate: ["prometheus.{domain}"]
    pages:
      metrics: {port: prometheus, scheme: https, path: /, user: operator, secret: prometheus-operator}
      alerts: {port: alertmanager, scheme: https, path: /, user: operator, secret: prometheus-operator}

  backup:
    summary: Backs up the whole platform to one destination, on a schedule
    components: [utopia-services, utopia-backup]
    needs: [admin]  # and nothing else: a restore uses it before the other services start
    counts: [1]
    ports: {https: 8090/tcp}
    callers: {https: [console, operator]}
    probe: backup
    restart: {utopia-backup: "1"}
    secrets:
      - backup-operator
      - given-backup-password
      - given-backup-s3
      - given-backup-ssh-key
      - zookeeper-super
      - marathon-router
      - registry-backup
      - elasticsearch-operator
    artifacts: [service-wheels, services]
    certificate: ["backup.{domain}"]
    requires: {memory: 512, disk: {/var/lib/utopia-backup: 2}}
    pages:
      backup: {port: https, scheme: https, path: /v1/status, user: operator, secret: backup-operator}
