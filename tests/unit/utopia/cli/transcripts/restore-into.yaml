---
transcripts:
  - title: the console conducts a restore into a new database
    command: &restore database restore shop/db --into old --yes
    console:
      - &listed
        GET /v1/databases?team=shop: {databases: [{app: shop/db, team: shop, name: db, engine: redis, users: {}}]}
      - &planned
        POST /v1/apps/shop/old/plan: &plan
          app: shop/old
          environment: prod
          title: release 1
          changes: []
          changed: true
          running: null
          base: ""
          capacity: {fits: true, text: "", lines: []}
          move: {to: agent-1, backup: b-1}
          databases: [{request: {do: deploy}}]
      - *planned
      - &accepted
        PUT /v1/sets/ID:
          - &set {id: s1, waiting: "", end: null, members: [&due {result: not started, started: false}, *due]}
      - &started
        GET /v1/sets/s1:
          - <<: *set
            members:
              - &created {result: deployed, started: true, release: 1, id: a}
              - {result: running, started: true, release: 2, id: b}
      - &restored
        GET /v1/apps/shop/old/deployments/2/events?id=b: [{end: {status: 0, text: Restored.}}]
    sent: [{members: [{app: shop/old, request: {do: restore, of: db, to: agent-1, backup: b-1, base: ""}}]}]
    status: 0
    screen: |
      shop/old on prod       release 1

      Creating shop/old. After an interruption, the same command continues.

      Restored.
      next: utopia database connect shop/old    opens it
            to switch to it, write `{engine: redis, name: old}` in `databases`, and deploy
            utopia database remove shop/old    deletes it

  - title: the same command watches a restore that waits for its new database
    command: *restore
    console: [*listed, {POST /v1/apps/shop/old/plan: {running: {release: 1}, set: *set}}, *started, *restored]
    status: 0
    screen: |
      The restore into shop/old is in progress.

      Restored.
      next: utopia database connect shop/old    opens it
            to switch to it, write `{engine: redis, name: old}` in `databases`, and deploy
            utopia database remove shop/old    deletes it

  - title: a restore that is refused at its turn is not repeated
    command: *restore
    console:
      - *listed
      - *planned
      - *planned
      - *accepted
      - GET /v1/sets/s1:
          - &refused
            <<: *set
            members: [*created, {result: failed, started: false}]
            end: {status: 3, error: {status: 3, what: the backup has expired}}
    status: 3
    screen: |
      shop/old on prod       release 1

      Creating shop/old. After an interruption, the same command continues.
      error: the backup has expired

  - title: the failure of the new database is shown instead of the restore
    command: *restore
    console:
      - *listed
      - *planned
      - *planned
      - *accepted
      - GET /v1/sets/s1: [{<<: *set, members: [{<<: *created, result: failed}, *due], end: {status: 21, error: null}}]
      - GET /v1/apps/shop/old/deployments/1/events?id=a: [{at: 1, end: {status: 21, text: rolled back}}]
    status: 21
    screen: |
      shop/old on prod       release 1

      Creating shop/old. After an interruption, the same command continues.
        0:01   rolled back
