# Each accepted difference between the record of the latest release and today's code. Any other one fails, and so does a
# line that matches nothing. An entry has `changelog`, which quotes one line of the next release, and the reported `lines`.
# `…` stands for any text.

- changelog: "| `production: true` without a destination |"
  lines: |
    …: json.roles was […], is […"backup"…]
    …: json.nodes[].roles was […], is […"backup"…]
    …: json.rules[].from was […], is […"backup", "operator"]

- changelog: "| forwarding headers, such as `X-Forwarded-For` and `X-Real-IP` |"
  lines: |
    …/utopia.yaml.edge.strict_headers was true, is false

- changelog: "| ZooKeeper | Apache's 3.9.7"
  lines: |
    several hosts, step 6: files.prod/cluster.yaml.versions.zookeeper is new: "3.9.7"

- changelog: "| `utopia init` | a measurement or the image wins"
  lines: |
    compose…utopia.yaml.memory was 512, is 256
    compose…: platform./shop/….mem was 512, is 256
    compose, step 3: json.plan.capacity.left.127.0.0.1.mem was 15360.0, is 15616.0
    compose, step 3: json.plan.capacity.left.shop/web.memory was 512.0, is 256.0

- changelog: "| `update.stop` of a worker, or of an application without `port` |"
  lines: |
    first application, step 5: json.application.processes.worker.update.stop was null, is 60

- changelog: "| the roles `registry` and `alerts` | can have two nodes"
  lines: |
    …: json.rules[].from was ["console", "operator"], is ["console", "alerts", "operator"]
    several hosts, …nodes.control-1.roles was […], is […"alerts", "registry"]

- changelog: "| the role `failover-store` |"
  lines: |
    several hosts, …roles was […], is […"console", "failover-store"]
