# What `why` answers. `app` and `queue` are parts of Marathon's documents, `agents` is hostname -> free memory.
# The time is 12:00.

healthy:
  app: {instances: 2, tasks: [{host: a, healthy: true}, {host: b, healthy: true}]}
  title: 2 of 2 healthy
  problems: []

stopped by its developers:
  app: {instances: 0}
  title: stopped (0 instances are wanted)
  problems: []

out of memory:
  app:
    instances: 1
    mem: 128
    lastTaskFailure:
      {taskId: mail.instance-b81c, host: agent-02, state: TASK_FAILED, timestamp: "2026-12-18T11:58:00.000Z",
       message: "Container exited with status 137: it ran out of memory"}
  queue: {count: 1, since: "2026-12-18T09:00:00.000Z", delay: {timeLeftSeconds: 300, overdue: false}}
  releases: [7, 6]
  changes: [image]
  starts: 41
  title: 0 of 1 healthy for 3 hours
  problems:
    - text: "An instance does not stay up: the application used more memory than its limit."
      facts:
        limit: 128 MiB
        last exit: "2 minutes ago on agent-02: Container exited with status 137: it ran out of memory"
        starts: 41 in the last hour
        restart: delayed after repeated failures; next attempt in 5 minutes
        changed: release 7 changed image; release 6 worked
      next:
        - set a higher `memory` in utopia.yaml
        - utopia logs --instance b81c    show its last lines
        - utopia rollback 6    return to release 6

too many files:
  app:
    instances: 1
    lastTaskFailure:
      {taskId: mail.instance-b81c, host: agent-02, state: TASK_FAILED, timestamp: "2026-12-18T11:58:00.000Z",
       message: "Disk limit exceeded: the task may use 10240 MB, and its files use 10731 MB"}
  title: 0 of 1 healthy
  problems:
    - text: "An instance does not stay up: the application used more disk space than its limit."
      facts:
        last exit: >-
          2 minutes ago on agent-02: Disk limit exceeded: the task may use 10240 MB, and its files use 10731 MB
      next:
        - write fewer files, put them into `data`, or set a higher `disk` in utopia.yaml
        - utopia logs --instance b81c    show its last lines

the image is missing:
  app:
    instances: 1
    lastTaskFailure:
      {taskId: cart.instance-b81c, host: agent-04, state: TASK_FAILED, timestamp: "2026-12-18T11:59:57.000Z",
       message: "Failed to launch container: Failed to run 'docker -H unix:///var/run/docker.sock pull r/shop/cart:9':
         exited with status 1; stderr='Error response from daemon: manifest for r/shop/cart:9 not found: manifest unknown'"}
  queue: {count: 1, since: "2026-12-18T11:59:00.000Z", delay: {timeLeftSeconds: 10, overdue: false}}
  title: 0 of 1 healthy for 1 minute
  problems:
    - text: "An instance does not stay up: the registry does not have this image."
      lines: ["manifest for r/shop/cart:9 not found: manifest unknown"]
      next: ["push the image, then run the same command again"]

the health check returns an error:
  app:
    instances: 2
    tasks:
      - {host: a, healthy: true}
      - host: b
        healthy: false
        lastFailure: "2026-12-18T11:56:00.000Z"
        cause: "GET /health returned 500\n{\"database\": \"password authentication failed\"}"
  releases: [42, 41]
  changes: [image, config, config]
  title: 1 of 2 healthy for 4 minutes
  problems:
    - text: "0001 runs, but its health check fails: GET /health returned 500"
      lines: ["{\"database\": \"password authentication failed\"}"]
      facts: {only on: b, changed: release 42 changed image and config; release 41 worked}
      next:
        - utopia logs --instance 0001    show what it logs
        - utopia rollback 41    return to release 41

several instances with the same cause are one problem:
  app:
    instances: 5
    tasks:
      - {host: a, healthy: false, cause: "GET /health: nothing listens on port 8080"}
      - {host: a, healthy: false, cause: "GET /health: nothing listens on port 8080"}
      - {host: a, healthy: false, cause: "GET /health: nothing listens on port 8080"}
      - {host: a, healthy: false, cause: "GET /health: nothing listens on port 8080"}
      - {host: a}
  title: 0 of 5 healthy
  problems:
    - text: "4 instances run, but their health check fails: GET /health: nothing listens on port 8080"
    - text: 0004 runs, but no health check has passed yet.

one instance per host:
  app:
    instances: 4
    mem: 2048
    constraints: [[hostname, UNIQUE]]
    tasks: [{host: a, healthy: true}, {host: b, healthy: true}, {host: c, healthy: true}]
  agents: {a: 4000, b: 4000, c: 4000, d: 1800, e: 1500}
  queue: {count: 1, since: "2026-12-18T11:56:00.000Z", delay: {timeLeftSeconds: 0, overdue: true}}
  title: 3 of 4 healthy for 4 minutes, 1 waiting
  problems:
    - text: "No host can run the fourth instance: `place: {apart: host}` allows one instance per host."
      lines: [3 hosts already run one, 2 hosts have less than 2048 MiB free]
      next: ["set `memory: 1800` or `instances: 3` in utopia.yaml", or ask an operator for more capacity]

no host has enough memory:
  app: {instances: 1, mem: 2048}
  agents: {a: 800, b: 700}
  queue: {count: 1, since: "2026-12-18T11:59:20.000Z"}
  title: 0 of 1 healthy for 40 seconds
  problems:
    - text: "No host can run an instance: it needs 2048 MiB of memory; the most that one host has free is 800 MiB (on a)."
      lines: [2 hosts have less than 2048 MiB free]
      next: [ask an operator for more capacity]

the remaining hosts are drained for maintenance:
  app: {instances: 1}
  agents: {a: 4000}
  queue: {count: 1, declined: {AgentMaintenance: 1}}
  title: 0 of 1 healthy
  problems:
    - text: "No host can run an instance: 1 host is drained for maintenance."
      next: [ask an operator]

the free hosts are reserved:
  app: {instances: 1, mem: 500}
  agents: {a: 4000, b: 100}
  queue: {count: 1, declined: {UnfulfilledRole: 1, InsufficientMemory: 1}}
  title: 0 of 1 healthy
  problems:
    - text: "No host can run an instance: 1 host is reserved for other applications."
      lines: [1 host has less than 500 MiB free, 1 host is reserved for other applications]

a host has space and the next offer comes soon:
  app: {instances: 1}
  agents: {a: 4000}
  queue: {count: 1}
  title: 0 of 1 healthy
  problems:
    - text: An instance waits for the next offer of a host. This takes some seconds.

an instance that ended again and again runs for a moment:
  app:
    instances: 1
    healthChecks: []
    tasks: [{host: a}]
    lastTaskFailure:
      {taskId: cart.instance-b81c, host: b, state: TASK_FAILED, timestamp: "2026-12-18T11:58:00.000Z",
       message: Container exited with status 3}
  title: 1 of 1 running, restarted 2 minutes ago
  problems:
    - text: "An instance ended and was replaced: the application exited with status 3."
      facts: {last exit: "2 minutes ago on b: Container exited with status 3"}

an instance ended yesterday:
  app:
    instances: 1
    tasks: [{host: a, healthy: true}]
    lastTaskFailure: {taskId: i, host: b, state: TASK_FAILED, timestamp: "2026-12-17T11:58:00.000Z", message: exit}
  title: 1 of 1 healthy
  problems: []

an instance of the former release ended:
  app:
    instances: 1
    tasks: [{host: a, healthy: true}]
    lastTaskFailure:
      {taskId: i, host: b, state: TASK_FAILED, timestamp: "2026-12-18T11:59:00.000Z", message: exit,
       version: "2026-12-18T07:00:00.000Z"}
  title: 1 of 1 healthy
  problems: []

Mesos does not answer:
  app: {instances: 1, mem: 512, constraints: [[zone, IS, a]]}
  queue:
    count: 1
    declined: {UnfulfilledConstraint: 1, InsufficientMemory: 3, AgentMaintenance: 2, InsufficientPorts: 0, New: 1}
  title: 0 of 1 healthy
  problems:
    - text: No host can run another instance.
      lines:
        - 3 hosts have less than 512 MiB free
        - 2 hosts are drained for maintenance
        - "1 host does not match `place: {only: {zone: a}}`"
        - "1 host: New"

an instance is starting:
  app: {instances: 1, tasks: [{host: a, state: TASK_STAGING}]}
  deploying: 8
  title: 0 of 1 healthy, release 8 is being deployed
  problems:
    - text: 1 instance is starting on a. The first start on a host takes longer, because the host pulls the image.

a host is lost:
  app: {instances: 1, tasks: [{host: a, state: TASK_UNREACHABLE}]}
  title: 0 of 1 healthy
  problems:
    - text: "The platform has no contact with a: the state of 1 instance there is unknown."

nothing is known, which is not healthy:
  app: {instances: 2, tasks: [{host: a, healthy: true}]}
  title: 1 of 2 healthy
  problems:
    - text: 1 instance is missing. The platform gives no reason.
