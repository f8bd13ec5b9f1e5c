---
# The role table: the tasks that a node can have. Plain YAML without templates.
# README.md in this folder explains every key.
roles:
  base:
    summary: Host baseline under every other role
    components: [base, firewall, node-proof, store-check]
    ports: {ssh: 22/tcp}
    callers: {ssh: [operator]}
    requires: {memory: 512, compact: 250, disk: {/var: 2, /opt: 1}, run: [/opt]}
    units: [salt-minion, utopia-firewall]

  wireguard:
    summary: Encrypts the traffic between the nodes
    components: [wireguard]
    ports: {even-keys: 61820/udp, odd-keys: 61821/udp, echo: 843/udp}  # echo answers only inside the tunnel
    callers: {even-keys: [nodes], odd-keys: [nodes], echo: [network]}
    added: {by: wireguard.enabled, to: base, when: the traffic between nodes is encrypted}
    worker: true
    units: [utopia-wireguard]
    unasked: "the node has no current proof"

  admin:
    summary: Salt master and API, and the server of artifacts
    components: [artifact-server]
    counts: [1]
    ports: {salt-publish: 4505/tcp, salt-return: 4506/tcp, salt-api: 8000/tcp, artifacts: 8443/tcp}
    callers: {salt-publish: [network], salt-return: [network], salt-api: [operator], artifacts: [network, operator]}
    connections: {salt-publish: 1000, salt-return: 1000}
    probe: artifact-server
    secrets: [salt-api]
    requires: {memory: 1024, compact: 335, disk: {artifact-server.root: 2}}
    pages:
      artifacts: {port: artifacts, scheme: https}
    tls: [salt-api, artifacts]
    units: [salt-master, salt-api, nginx]
    passwords: {salt-api: {gap: your own clients need the new password at once}}
    folders: {artifact-server.root: {has: the files that nodes install, unit: nginx}}
    carry: {artifact-server: [/var/cache/utopia/build]}  # the run itself sends all else

  zookeeper:
    summary: Ensemble that elects leaders and keeps configuration
    components: [java, zookeeper]
    needs: [admin]
    artifacts: [zookeeper]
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
      compact: 195
      disk: {zookeeper.data_dir: 5, zookeeper.log_dir: 5}
      data: [zookeeper.data_dir, zookeeper.log_dir]
    tls: [secure]
    leader: majority
    stop: 70
    passwords: {zookeeper-super: {gap: your own clients need the new password at once}}
    folders:
      zookeeper.data_dir: {has: "all releases, secrets, accounts and routes", overridden_by: config.dataDir}
      zookeeper.log_dir: {has: the latest changes, overridden_by: config.dataLogDir}
    # The data has the definitions of applications, with their variables.
    wipe: {zookeeper: [/etc/zookeeper, data_dir/version-2, log_dir/version-2, data_dir/myid]}
    providers: [zookeeper]

  docker:
    summary: Container engine, and names for its containers
    components: [container-names, utopia-services, docker]
    needs: [admin]
    probe: docker
    restart: {container-names: "25%", docker: "10%"}
    artifacts: [task-image, service-wheels, services]
    requires: {memory: 256, compact: 70, disk: {/var/lib/docker: 20}, run: [/var/lib/docker], modules: [overlay]}
    worker: true
    units: [containerd]
    unasked: "not visible from outside: bootstrap verify asks the engine"
    folders: {docker.config.data-root: {has: the containers, unit: docker.socket docker, default: /var/lib/docker}}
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
    requires: {memory: 1024, compact: 15, disk: {mesos-master.flags.work_dir: 2}, data: [mesos-master.flags.work_dir]}
    artifacts: [mesos]
    pages:
      state: {port: http, path: /master/state, user: operator, secret: mesos-operator}
    leader: majority
    stop: 50
    tree: {path: /mesos, login: mesos}
    doors: {http: /metrics/snapshot}
    passwords:  # Mesos keeps one per user
      mesos-agent: {user: agent, alternates: true}  # agents exit when they are refused
      mesos-framework: {user: marathon, gap: no task starts or stops}
      mesos-operator: {user: operator, gap: your own clients need the new password at once}
      mesos-reader: {user: reader, gap: consoles and exporters cannot read from Mesos}
    folders: {mesos-master.flags.work_dir: {has: the list of agents}}
    carry: {mesos-master: [flags.work_dir/replicated_log]}
    wipe:
      mesos: [/etc/mesos]
      mesos-master: [flags.work_dir/replicated_log, /etc/mesos/zk, /etc/mesos/master-credentials.json]
    providers: [mesos]

  mesos-agent:
    summary: Runs tasks, in Docker containers or as commands
    components: [mesos, utopia-links, mesos-agent]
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
      compact: 75
      disk: {mesos-agent.flags.work_dir: 10}
      data: [mesos-agent.flags.work_dir]
      run: [mesos-agent.flags.work_dir]
    artifacts: [mesos, service-wheels, services]
    worker: true
    units: [utopia-links]
    doors: {http: /metrics/snapshot}
    passwords:
      mesos-operator: {user: operator}
      mesos-reader: {user: reader}
      mesos-executor-key: {gap: an agent takes it when it starts without tasks}
    folders: {mesos-agent.flags.work_dir: {has: the agent's identity and tasks}}
    wipe:
      mesos-agent: [/etc/utopia-data, flags.work_dir/meta, flags.work_dir/slaves]  # its identity, and sandboxes
      utopia-links: [/etc/utopia-links, /var/lib/utopia-links]
    providers: [mesos]

  marathon:
    summary: Runs applications and keeps them running; one leads, the others pass requests on to it
    components: []
    needs: [mesos-master]
    counts: [1, 3, 5]
    ports: {http: 8080/tcp}
    callers: {http: [marathon, mesos-agent, ingress, console, backup, operator]}
    probe: marathon
    secrets: [zookeeper-marathon, mesos-framework, marathon-operator]
    requires: {memory: 1024, compact: 55}
    certificate: ["marathon.{domain}"]
    pages:
      apps: {port: http, path: /v2/apps, user: operator, secret: marathon-operator}
    leader: forwarding
    stop: 40
    tree: {path: /marathon, login: marathon}
    recovery: [stop]
    doors: {http: /v2/leader}
    passwords: {marathon-operator: {user: operator}, marathon-router: {user: router}}
    wipe: {utopia-scheduler: [/etc/utopia-scheduler, /var/lib/utopia-scheduler], marathon: [/etc/marathon]}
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
    components: [utopia-services, access-log, haproxy]
    needs: [admin, zookeeper]
    ports: {http: 80/tcp, https: 443/tcp, api: 8000/tcp}
    callers: {http: [users, operator], https: [users, operator], api: [console, operator]}
    probe: ingress
    restart: {haproxy: "1"}
    secrets: [haproxy-stats]
    artifacts: [service-wheels, services]
    requires: {memory: 512, compact: 60}
    certificate: ["*.{domain}", "{domain}", localhost, hello.localhost]  # clients reject *.localhost
    pages:
      rules: {port: api, path: /api/services, user: operator, secret: router-api}
    tls: [https]
    stop: 20
    tree: {path: /marathon-haproxy/state, login: router}  # Bamboo's default
    recovery: [rejoin]
    doors: {api: /api/services}
    passwords: {router-api: {user: operator}, haproxy-stats: {gap: your own clients need the new password at once}}
    folders: {haproxy.certificates: {has: certificates}}
    wipe:
      access-log: [/etc/utopia/access-log.json]
      haproxy: [/etc/haproxy, certificates/edge.pem]
      utopia-router: [/etc/utopia-router]
      bamboo: [/var/bamboo/production.json, /var/bamboo/haproxy.cfg.tmpl]
    providers:
      utopia-router:
        components: [utopia-router]
        restart: {utopia-router: "1"}
        tls: [api]
        secrets: [router-api, zookeeper-router]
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
    added: {by: edge-address.address, to: ingress, when: the edges have a common address}
    leader: standby
    stop: 10  # keepalived resigns, and another edge takes the address at once
    wipe: {edge-address: [/var/lib/edge-address]}  # no secret: it says that the edge has routes

  elasticsearch:
    summary: Index in which every container's log lines are found
    components: [java, elasticsearch, utopia-services, elasticsearch-retention]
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
      compact: 490
      disk: {elasticsearch.data_dir: 20}
      data: [elasticsearch.data_dir]
      map_count: 262144
      open_files: 65535
      swap: false
    tls: [http]
    leader: majority
    stop: 60
    tree: {path: /elasticsearch, login: elasticsearch}
    doors: {http: /}
    passwords:  # the index keeps one per user
      elasticsearch-shipper: {user: shipper, alternates: true}  # rsyslog drops lines when it is refused
      elasticsearch-operator: {user: operator, gap: your own clients need the new password at once}
      elasticsearch-monitor: {user: monitor, gap: metrics of the log index are missing}
      elasticsearch-reader: {user: reader, gap: consoles cannot read logs}
      elasticsearch-retention: {user: retention, gap: old indices may wait for the next deletion}
    folders:
      elasticsearch.data_dir: {has: the logs, overridden_by: config.path.data}
      elasticsearch.snapshot_dir: {has: snapshots}
    wipe: {elasticsearch: [/etc/elasticsearch], elasticsearch-retention: [/etc/elasticsearch-retention]}
    providers:
      elasticsearch-small:
        artifacts: [elasticsearch-small, service-wheels, services]  # the plan takes the first one for the index
      elasticsearch:
        artifacts: [elasticsearch-full, service-wheels, services]

  failover-store:
    summary: Where databases with a standby elect their primary
    components: [utopia-services, utopia-failover]
    needs: [admin]
    counts: [1, 3, 5]
    ports: {gate: 2379/tcp, raft: 2380/tcp}
    callers: {gate: [failover-store, mesos-agent, console, operator], raft: [failover-store]}
    health: {port: gate, ready: /health, leads: /leader}
    restart: {utopia-failover: "1"}
    secrets: [failover-operator]
    artifacts: [service-wheels, services]
    certificate: ["peer.failover-store.{domain}"]  # two labels, because the edges have *.{domain}
    requires: {memory: 256, compact: 60, disk: {/var/lib/utopia-failover: 1}}
    tls: [gate]
    leader: majority
    stop: 35
    doors: {gate: /metrics}
    passwords: {failover-operator: {user: operator}}
    wipe: {utopia-failover: [/etc/utopia-failover, /var/lib/utopia-failover/member]}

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
      - failover-operator
      - given-login-client-secret
    artifacts: [service-wheels, services]
    site: {name: utopia, port: https, health: /health}
    certificate: ["console.{domain}"]
    requires: {memory: 256, compact: 60}
    pages:
      console: {port: https, scheme: https, path: /, user: operator, secret: console-operator}
    stop: 30
    tree: {path: /utopia, login: console}
    recovery: [stop, rejoin]
    passwords: {console-operator: {gap: the user operator must log in again}}
    wipe: {utopia-console: [/etc/utopia-console]}

  registry:
    summary: Container images, pushed by developers and pulled by the agents
    components: [utopia-services, utopia-registry, registry-garbage]
    needs: [admin, zookeeper]
    counts: [1, 2]
    ports: {https: 5000/tcp}
    callers: {https: [ingress, mesos-agent, console, registry, backup, operator]}
    probe: registry
    restart: {utopia-registry: "1"}
    secrets: [zookeeper-console, registry-pull, registry-backup]
    artifacts: [base-image, service-wheels, services]
    site: {name: registry, port: https, health: /health}
    certificate: ["registry.{domain}"]
    requires: {memory: 256, compact: 45, disk: {utopia-registry.data_dir: 20}}
    pages:
      images: {port: https, scheme: https, path: /v2/_catalog, user: agent, secret: registry-pull}
    units: [docker-registry]
    recovery: [rejoin]
    doors: {https: /v2/}
    passwords: {registry-pull: {user: agent}, registry-backup: {user: backup}}
    folders: {utopia-registry.data_dir: {has: the images of all releases, unit: utopia-registry docker-registry}}
    carry: {utopia-registry: [data_dir]}
    wipe: {utopia-registry: [/etc/utopia-registry]}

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
    tls: [forward]
    passwords: {fluentd-shared-key: {gap: lines wait in the shippers' buffers}}
    folders: {fluentd-aggregator.state_dir: {has: unsent lines}}
    wipe: {fluentd-aggregator: [/etc/fluent]}
    providers: [fluentd]

  logs:
    summary: Ships the lines of containers, tasks, services and the edge into the index
    components: []
    needs: [elasticsearch]
    after: [log-aggregator]
    probe: logs
    requires: {compact: 15}
    secrets: [elasticsearch-shipper]
    artifacts: [service-wheels, services]
    worker: true
    folders:
      rsyslog.state_dir: {has: read positions and unsent lines}
      fluentd.state_dir: {has: read positions and unsent lines}
    wipe: {rsyslog: [/etc/log-shipper], fluentd: [/etc/fluent]}
    providers:
      rsyslog:
        components: [rsyslog, utopia-services, log-canary]
        restart: {rsyslog: "50%"}
      fluentd:
        components: [fluent-package, fluentd, utopia-services, log-canary]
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
    requires: {compact: 55}
    certificate: ["monitoring.{domain}"]
    tls: [exporter]
    worker: true
    doors: {exporter: /}
    passwords: {monitoring-scrape: {user: prometheus}}
    wipe:
      utopia-exporter: [/etc/utopia-exporter]
      elasticsearch-exporter: [/etc/elasticsearch-exporter]
      newrelic-infra: [/etc/newrelic-infra.yml, /etc/newrelic-infra]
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
    counts: [1, 2]
    ports: {prometheus: 9090/tcp, alertmanager: 9093/tcp, gossip: 9094/tcp}
    callers: {prometheus: [console, alerts, operator], alertmanager: [alerts, operator], gossip: [alerts]}
    probe: prometheus
    requires: {compact: 85}
    restart: {prometheus: "1", alertmanager: "1"}
    secrets: [monitoring-scrape, prometheus-operator, given-heartbeat-url]
    certificate: ["prometheus.{domain}"]
    pages:
      metrics: {port: prometheus, scheme: https, path: /, user: operator, secret: prometheus-operator}
      alerts: {port: alertmanager, scheme: https, path: /, user: operator, secret: prometheus-operator}
    tls: [prometheus, alertmanager]
    doors: {prometheus: /-/ready, alertmanager: /-/ready}
    passwords: {prometheus-operator: {user: operator, gap: consoles cannot read metrics and alerts}}
    carry: {prometheus: [/var/lib/prometheus/metrics2], alertmanager: [/var/lib/alertmanager]}
    wipe: {prometheus: [/etc/prometheus], alertmanager: [/etc/alertmanager]}

  backup:
    summary: Backs up the whole platform to one destination, on a schedule
    components: [utopia-services, utopia-backup]
    needs: [admin]  # and nothing else: a restore uses it before the other services start
    counts: [1, 2]
    ports: {https: 8090/tcp}
    callers: {https: [console, backup, operator]}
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
    requires: {memory: 512, compact: 35, disk: {/var/lib/utopia-backup: 2}}
    pages:
      backup: {port: https, scheme: https, path: /v1/status, user: operator, secret: backup-operator}
    added: {by: utopia-backup.destination, or: production, to: admin, when: the environment has backups}
    tls: [https]
    doors: {https: /v1/status}
    passwords: {backup-operator: {user: operator}}
    carry: {utopia-backup: [/var/lib/utopia-backup, /var/lib/utopia-own-backups]}
    wipe: {utopia-backup: [/etc/utopia-backup, /var/lib/utopia-backup/topology, /var/lib/utopia-backup/admin-files]}
