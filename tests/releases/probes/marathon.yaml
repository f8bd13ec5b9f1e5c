# Applications, in the order of their creation. The default `cmd` is "serve".
apps:
  - id: /shop/web
    instances: 2
    env: {CURRENCY: EUR}
    user: root
    constraints: [[rack, LIKE, "r[0-9]"]]
    fetch: [{uri: "https://files.example/web.tgz"}]
    networks: [{mode: container/bridge}]
    container:
      type: DOCKER
      docker: {image: "web:1", parameters: [{key: ulimit, value: nofile=1024}]}
      portMappings: [{containerPort: 80, hostPort: 0, name: http}]
      volumes: [{containerPath: /data, hostPath: /srv/web, mode: RW}]
    healthChecks: [{protocol: MESOS_HTTP, path: /health}]
  # Without a limit of failures, or the answers would depend on the record's age.
  - {id: /sick, healthChecks: [{protocol: COMMAND, command: {value: check}, maxConsecutiveFailures: 0}]}
  - {id: /rolling, healthChecks: [{protocol: MESOS_TCP}]}
  - {id: /plain}
  - {id: /db, env: {BAMBOO_TCP_PORT: "15432"}}
  # 0.1.0 served the following ones differently from later releases.
  - {id: /older, labels: {HAPROXY_0_VHOST: both.example}}
  - {id: /newer, labels: {HAPROXY_0_VHOST: both.example}}
  - {id: /pay/api, labels: {HAPROXY_0_VHOST: web.example, HAPROXY_0_PATH: /pay}}
  - id: /odd
    portDefinitions: [{port: 0}, {port: 0}]
    labels: {HAPROXY_0_VHOST: odd.example, HAPROXY_0_UNKNOWN: x, HAPROXY_1_PORT: "18080"}
  - {id: /pictures}
  - {id: /front}
rules:
  /shop/web: hdr(host) -i web.example
  /pictures: path_end .png
  /front: path_beg /plain/front
# Requests of users at the edge.
visits: [
  web.example/, web.example/pay, both.example/, odd.example/, edge/sick, edge/rolling, edge/plain, edge/plain/front,
  edge/a.png, edge/older, edge/nothing,
]
# Answers that depend only on stored data.
lasting:
  - /v2/apps?embed=apps.tasks&embed=apps.counts&embed=apps.deployments&embed=apps.lastTaskFailure
  - /v2/apps/shop/web/versions
  - /v2/apps/shop/web/versions/{version}
  - /v2/groups?embed=group.groups
  - /v2/groups/versions
  - /v2/deployments
# Of these, only the status and the keys count.
requests:
  - [GET /ping]
  - [GET /v2/info]
  - [GET /v2/leader]
  - [GET /v2/plugins]
  - [GET /v2/tasks]
  - ["GET /v2/queue?embed=lastUnusedOffers"]
  - [GET /v2/groups/pay]
  - ["GET /v2/apps/plain?embed=app.taskStats&embed=app.readiness"]
  - [GET /v2/apps/shop/web/tasks]
  - [GET /v2/apps/missing]
  - [POST /v2/apps, {id: /plain, cmd: serve}]
  - [POST /v2/apps, {id: /without-command}]
  - [POST /v2/apps, {id: /new, cmd: serve}]
  - [PUT /v2/apps/rolling, {instances: 3}]
  - [PATCH /v2/apps/db, {instances: 2}]
  - [POST /v2/apps/plain/restart]
  - [DELETE /v2/apps/odd/tasks]
  - [DELETE /v2/apps/older]
  - [POST /v2/tasks/delete, {ids: []}]
  - [POST /v2/groups, {id: /team}]
  - [PUT /v2/groups/pay, {scaleBy: 2}]
  - [DELETE /v2/groups/team]
  - [DELETE /v2/queue/huge/delay]
  - ["DELETE /v2/deployments/{deployment}"]
router requests:
  - [GET /status]
  - [GET /healthz]
  - [GET /api/state]
  - [GET /api/services]
  - [GET /api/routes]
  - [GET /api/problems]
  - [POST /api/services, {id: /plain, acl: hdr(host) -i plain.example}]
  - [PUT /api/services//plain, {id: /plain, acl: path_beg /other}]
  - [DELETE /api/services//plain]
  - [POST /api/marathon/event_callback, {}]
