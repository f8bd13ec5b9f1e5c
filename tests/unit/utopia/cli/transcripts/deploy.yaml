# The transcripts of deployments: what the console answers, and what the screen then shows.
about: &about
  GET /v1/about: {environment: prod, production: true, registry: {push: "127.0.0.1:10500", pull: "registry:5000"}}
file: &file |
  name: cart
  team: shop
  image: registry.example.com/shop/cart
fits: &fits {fits: true, text: sufficient, lines: []}
free: &free {app: shop/cart, environment: prod, production: true, changed: true, base: v1, running: null, rules: null}

transcripts:
  - title: a new release becomes live
    file: *file
    command: deploy -e prod --tag 1.5.0 --why "faster checkout"
    console:
      - *about
      - POST /v1/apps/shop/cart/plan:
          <<: *free
          release: 42
          title: release 41 -> 42
          changes:
            - {name: image, text: 1.4.2 -> 1.5.0}
            - {name: memory, text: 512 -> 768 MiB}
            - {name: instances, text: 6 (scaled by dev1 on Tuesday; utopia.yaml says 3)}
          rules: {text: 18 of 18 passed}
          capacity: *fits
      - POST /v1/apps/shop/cart/deployments: {release: 42}
      - GET /v1/apps/shop/cart/deployments/42/events:
          - {n: 1, at: 4.2, text: 1 of 6 new instances started on agent-04, lines: []}
          - {}
          - {n: 2, at: 9.9, text: "1 of 6 healthy, draining an old instance", lines: []}
          - {n: 3, at: 41.0, text: "6 of 6 healthy, all old instances stopped", lines: []}
          - n: 4
            at: 41.3
            end:
              status: 0
              text: "Release 42 is live after 41 s: https://cart.example.com"
              undo: utopia rollback
    sent:
      - {do: deploy, tag: 1.5.0, why: faster checkout, base: v1, rollback: true}
    status: 0
    screen: |
      shop/cart on prod      release 41 -> 42
        image       1.4.2 -> 1.5.0
        memory      512 -> 768 MiB
        instances   6 (scaled by dev1 on Tuesday; utopia.yaml says 3)
      rules         18 of 18 passed
      capacity      sufficient

        0:04   1 of 6 new instances started on agent-04
        0:09   1 of 6 healthy, draining an old instance
        0:41   6 of 6 healthy, all old instances stopped

      Release 42 is live after 41 s: https://cart.example.com
      undo: utopia rollback -e prod

  - title: the first release, as in README.md
    file: |
      name: cart
      team: operator
      image: registry.example.com/operator/cart:1
    command: deploy
    console:
      - GET /v1/about: {environment: local, production: false, registry: null}
      - POST /v1/apps/operator/cart/plan:
          <<: *free
          app: operator/cart
          environment: local
          production: false
          release: 1
          title: first release
          changes: []
          capacity: *fits
      - POST /v1/apps/operator/cart/deployments: {release: 1}
      - GET /v1/apps/operator/cart/deployments/1/events:
          - {n: 1, at: 2.3, text: 1 of 1 new instance started on agent-1 (5868), lines: []}
          - {n: 2, at: 4.2, text: 1 of 1 healthy, lines: []}
          - {n: 3, at: 4.2, text: "GET http://cart.localhost:10080: 200", lines: []}
          - {n: 4, at: 4.2, text: "GET https://cart.localhost:10443: 200; its certificate is not trusted", lines: []}
          - n: 5
            at: 4.2
            end: {status: 0, text: "Release 1 is live after 4 s: http://cart.localhost:10080", undo: ""}
    status: 0
    screen: |
      operator/cart on local   first release
      capacity      sufficient

        0:02   1 of 1 new instance started on agent-1 (5868)
        0:04   1 of 1 healthy
               GET http://cart.localhost:10080: 200
               GET https://cart.localhost:10443: 200; its certificate is not trusted

      Release 1 is live after 4 s: http://cart.localhost:10080

  - title: the image is missing
    file: *file
    command: deploy --tag 1.5.1
    console:
      - *about
      - POST /v1/apps/shop/cart/plan: &missing
          <<: *free
          release: 43
          title: release 42 -> 43
          changes: [{name: image, text: 1.5.0 -> 1.5.1}]
          capacity: *fits
      - POST /v1/apps/shop/cart/deployments: {release: 43}
      - GET /v1/apps/shop/cart/deployments/43/events:
          - n: 1
            at: 3
            text: "agent-04 cannot pull the image:"
            lines: [manifest for registry.example.com/shop/cart:1.5.1 not found]
          - {n: 2, at: 3.1, text: "waiting cannot fix this, rolling back", lines: []}
          - n: 3
            at: 5
            end:
              status: 21
              text: rolled back, release 42 stayed live
              error:
                what: release 43 failed and was rolled back
                cause: the registry does not have this image
                next: ["push the image, then run the same command again"]
    status: 21
    screen: |
      shop/cart on prod      release 42 -> 43
        image       1.5.0 -> 1.5.1
      capacity      sufficient

        0:03   agent-04 cannot pull the image:
                 manifest for registry.example.com/shop/cart:1.5.1 not found
               waiting cannot fix this, rolling back
        0:05   rolled back, release 42 stayed live

      error: release 43 failed and was rolled back
        cause: the registry does not have this image
        next:  push the image, then run the same command again

  - title: the health check fails
    file: *file
    command: deploy --tag 1.5.2
    console:
      - *about
      - POST /v1/apps/shop/cart/plan:
          <<: *free
          release: 44
          title: release 42 -> 44
          changes:
            - {name: image, text: 1.5.0 -> 1.5.2}
            - {name: config, text: DATABASE_HOST  db-1 -> db-2}
          capacity: *fits
      - POST /v1/apps/shop/cart/deployments: {release: 44}
      - GET /v1/apps/shop/cart/deployments/44/events:
          - {n: 1, at: 4, text: 1 of 6 new instances started on agent-04 (b81c), lines: []}
          - n: 2
            at: 19
            text: "b81c is not healthy: GET /health returned 500"
            lines: ['{"status":"down","database":"password authentication failed"}']
          - {n: 3, at: 124, text: "no progress for 2 minutes, rolling back", lines: []}
          - n: 4
            at: 131
            end:
              status: 21
              text: rolled back, release 42 stayed live
              log_of: b81c
              log: [14:02:11  cart 1.5.2 listening on 8080, 14:02:12  ERROR database]
              error:
                what: release 44 failed and was rolled back
                cause: the health check failed; this release changed image and DATABASE_HOST
                next:
                  - utopia logs --release 44
                  - utopia deploy --no-rollback ...   keep the failing instance to inspect it
    status: 21
    screen: |
      shop/cart on prod      release 42 -> 44
        image       1.5.0 -> 1.5.2
        config      DATABASE_HOST  db-1 -> db-2
      capacity      sufficient

        0:04   1 of 6 new instances started on agent-04 (b81c)
        0:19   b81c is not healthy: GET /health returned 500
                 {"status":"down","database":"password authentication failed"}
        2:04   no progress for 2 minutes, rolling back
        2:11   rolled back, release 42 stayed live

      Last log lines of b81c:
        14:02:11  cart 1.5.2 listening on 8080
        14:02:12  ERROR database

      error: release 44 failed and was rolled back
        cause: the health check failed; this release changed image and DATABASE_HOST
        next:  utopia logs --release 44
               utopia deploy --no-rollback ...   keep the failing instance to inspect it

  - title: not enough capacity
    file: *file
    command: deploy
    console:
      - *about
      - POST /v1/apps/shop/cart/plan:
          <<: *free
          release: 1
          title: first release
          changes: []
          capacity:
            fits: false
            text: "INSUFFICIENT: 2 of 3 instances fit"
            lines:
              - Each instance needs 6144 MiB of memory on a separate host.
              - agent-02   9830 MiB free   fits 1 instance
            cause: only 2 hosts have enough free memory
            next: ["set `memory: 5020` or `instances: 2` in utopia.yaml", or ask an operator for more capacity]
    status: 20
    screen: |
      shop/cart on prod      first release
      capacity      INSUFFICIENT: 2 of 3 instances fit

        Each instance needs 6144 MiB of memory on a separate host.
        agent-02   9830 MiB free   fits 1 instance

      error: shop/cart does not fit on prod; nothing was changed
        cause: only 2 hosts have enough free memory
        next:  set `memory: 5020` or `instances: 2` in utopia.yaml
               or ask an operator for more capacity

  - title: the file is wrong, and nothing is sent
    file: |
      name: cart
      team: shop
      instance: 2
      memory: much
    command: deploy
    console: [*about]
    status: 3
    screen: |2
        utopia.yaml:3        instance: 2
          needs  a known setting; did you mean `instances`?
          fix    instances: 2

        utopia.yaml:4        memory: much
          needs  a whole number of MiB from 8 to 10000000

      error: utopia.yaml has 2 errors; nothing was changed
        next:  fix utopia.yaml

  - title: another deployment is in progress
    file: *file
    command: deploy --tag 1.5.3
    typed: [x, q]
    console:
      - *about
      - POST /v1/apps/shop/cart/plan: &busy
          <<: *free
          release: 46
          title: release 42 -> 46
          changes: []
          capacity: *fits
          running: {release: 45, by: dev2, why: fix rounding, seconds: 72.4, text: 3 of 6 healthy}
    status: 15
    screen: |
      dev2 is deploying shop/cart on prod: release 45, fix rounding
        1:12   3 of 6 healthy

      [w] wait, then show my plan again   [f] follow this deployment   [q] quit: x
      [w] wait, then show my plan again   [f] follow this deployment   [q] quit: q
      error: another deployment is in progress; nothing was changed
        next:  try again later, or wait with `--wait 10m`

  - title: CI waits for another deployment
    file: *file
    command: deploy --wait 10m
    console:
      - POST /v1/apps/shop/cart/turns/TICKET: {ahead: []}
      - *about
      - POST /v1/apps/shop/cart/turns/TICKET: {ahead: []}
      - POST /v1/apps/shop/cart/plan: *busy
      - GET /v1/apps/shop/cart/deployments/current/events:
          - {n: 7, at: 80, text: 6 of 6 healthy, lines: []}
          - {n: 8, at: 81, end: {status: 0, text: ""}}
      - POST /v1/apps/shop/cart/turns/TICKET: {ahead: []}
      - POST /v1/apps/shop/cart/plan: {<<: *missing, changed: false}
      - POST /v1/apps/shop/cart/turns/TICKET: {ahead: []}
    status: 0
    screen: |
      dev2 is deploying shop/cart on prod: release 45, fix rounding
        1:12   3 of 6 healthy
      shop/cart on prod      release 42 -> 43
        image       1.5.0 -> 1.5.1
      capacity      sufficient

      Nothing to change.

  - title: Ctrl-C does not stop a deployment
    file: *file
    command: deploy
    console:
      - *about
      - POST /v1/apps/shop/cart/plan: *missing
      - POST /v1/apps/shop/cart/deployments: {release: 48}
      - GET /v1/apps/shop/cart/deployments/48/events:
          - {n: 1, at: 9, text: "3 of 6 healthy, draining an old instance", lines: []}
          - interrupt_after: 3 of 6
    status: 130
    screen: |
      shop/cart on prod      release 42 -> 43
        image       1.5.0 -> 1.5.1
      capacity      sufficient

        0:09   3 of 6 healthy, draining an old instance

      The deployment of release 48 continues (3 of 6 healthy). If it fails, it is rolled back.
      next: utopia status -w    watch it
            utopia rollback --stop 48    stop it and roll back

  - title: the connection is lost
    file: *file
    command: deploy
    console:
      - *about
      - POST /v1/apps/shop/cart/plan: *missing
      - POST /v1/apps/shop/cart/deployments: {release: 48}
      - GET /v1/apps/shop/cart/deployments/48/events:
          - {n: 1, at: 9, text: 5 of 6 healthy, lines: []}
          - cut: 1
      - GET /v1/apps/shop/cart/deployments/48/events?after=1:
          {http: 503, error: {status: 7, what: ZooKeeper does not answer}}
      - GET /v1/apps/shop/cart/deployments/48/events?after=1:
          - {}
          - {n: 2, at: 20, end: {status: 0, text: Release 48 is live after 20 s., undo: utopia rollback}}
    status: 0
    screen: |
      shop/cart on prod      release 42 -> 43
        image       1.5.0 -> 1.5.1
      capacity      sufficient

        0:09   5 of 6 healthy

      Connection lost. The deployment of release 48 continues.
      Reconnecting... connected, 5 of 6 healthy

      Release 48 is live after 20 s.
      undo: utopia rollback
