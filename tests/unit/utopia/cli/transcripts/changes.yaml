# Rollback, scale and restart.
fits: &fits {fits: true, text: sufficient, lines: []}
unknown: &unknown {fits: true, text: "", lines: []}
free: &free {app: shop/cart, environment: prod, production: true, changed: true, base: v1, running: null, rules: null}
live: &live {n: 2, at: 31, end: {status: 0, text: Release 46 is live after 31 s., undo: utopia rollback 45}}

transcripts:
  - title: a rollback in production asks first
    command: rollback -e prod -a shop/cart
    typed: ["y"]
    console:
      - POST /v1/apps/shop/cart/plan: &back
          <<: *free
          release: 46
          title: release 45 -> 46, a copy of release 42 (was live for 3 days)
          changes:
            - {name: image, text: 1.5.3 -> 1.5.0}
            - {name: config, text: MAX_ITEMS  200 -> 100}
            - {name: instances, text: 6 (unchanged)}
          capacity: *unknown
      - POST /v1/apps/shop/cart/deployments: {release: 46}
      - GET /v1/apps/shop/cart/deployments/46/events:
          - {n: 1, at: 31, text: "6 of 6 healthy, all old instances stopped", lines: []}
          - *live
    sent: [{do: rollback, release: null, base: v1}]
    status: 0
    screen: |
      shop/cart on prod      release 45 -> 46, a copy of release 42 (was live for 3 days)
        image       1.5.3 -> 1.5.0
        config      MAX_ITEMS  200 -> 100
        instances   6 (unchanged)

      Roll back? (y/n) y
        0:31   6 of 6 healthy, all old instances stopped

      Release 46 is live after 31 s.
      undo: utopia rollback 45 -a shop/cart -e prod

  - title: no rollback after a no
    command: rollback 42 --only image -a shop/cart
    typed: ["n"]
    console: [{POST /v1/apps/shop/cart/plan: {<<: *back, changes: []}}]
    sent: [{do: rollback, release: 42, only: image}]
    status: 2
    screen: |
      shop/cart on prod      release 45 -> 46, a copy of release 42 (was live for 3 days)

      Roll back? (y/n) n
      error: you did not confirm it; nothing was changed

  - title: a rollback stops the deployment in progress
    command: rollback -a shop/cart
    typed: ["y"]
    console:
      - POST /v1/apps/shop/cart/plan: &stopping
          <<: *free
          production: false
          stops: true
          release: 42
          title: release 45 is stopped and rolled back
          changes: []
          capacity: *unknown
          running: {release: 45, by: dev2, why: "", seconds: 3, text: ""}
      - POST /v1/apps/shop/cart/deployments: *stopping
      - GET /v1/apps/shop/cart/deployments/45/events:
          - {n: 1, at: 2, text: 1 of 6 healthy, lines: []}
          - n: 2
            at: 9
            end:
              status: 21
              stopped: dev1
              text: rolled back, release 42 stayed live
              error: {what: release 45 was stopped by dev1 and rolled back, cause: "", next: []}
    status: 0
    screen: |
      shop/cart on prod      release 45 is stopped and rolled back

      Roll back? (y/n) y
        0:02   1 of 6 healthy
        0:09   rolled back, release 42 stayed live

  - title: a person keeps the files that a restart would delete
    command: restart -a shop/cart
    typed: ["n"]
    console:
      - POST /v1/apps/shop/cart/plan: &deleting
          <<: *free
          release: 46
          title: ""
          changes: [{name: warning, text: this DELETES /a.db}]
          capacity: *unknown
          deletes_files: true
    status: 2
    screen: |
      shop/cart on prod
        warning     this DELETES /a.db

      Go on, and lose the files of shop/cart that the plan names? (y/n) n
      error: you did not confirm it; nothing was changed

  - title: a person is also asked if the host was too busy to list them
    command: restart -a shop/cart
    typed: ["n"]
    console:
      - POST /v1/apps/shop/cart/plan:
          <<: *deleting
          changes: [{name: warning, text: this may delete files}]
          deletes_files: false
          may_delete_files: true
    status: 2
    screen: |
      shop/cart on prod
        warning     this may delete files

      Go on, and lose any files that shop/cart wrote outside `data`? (y/n) n
      error: you did not confirm it; nothing was changed

  - title: a script is not asked about such files
    command: restart -a shop/cart
    console:
      - POST /v1/apps/shop/cart/plan: *deleting
      - POST /v1/apps/shop/cart/deployments: {release: 46}
      - GET /v1/apps/shop/cart/deployments/46/events: [{n: 1, at: 6, end: {status: 0, text: Done.}}]
    status: 0
    screen: |
      shop/cart on prod
        warning     this DELETES /a.db

      Done.

  - title: a script cannot delete uploads
    command: restart -a shop/cart
    console:
      - POST /v1/apps/shop/cart/plan:
          <<: *deleting
          changes: [{name: warning, text: this DELETES uploads in /app/media}]
          needs_person:
            lines: [uploads in /app/media (a.png)]
            next:
              - "data: /app/media    in utopia.yaml keeps them"
              - "discard: /app/media    in utopia.yaml gives them up"
              - utopia deploy    applies either line
    status: 3
    screen: |
      shop/cart on prod
        warning     this DELETES uploads in /app/media

      error: this would delete a database or uploads of shop/cart; nothing was changed
          uploads in /app/media (a.png)
        cause: files outside `data` end with their instance, and no person has confirmed that
        next:  data: /app/media    in utopia.yaml keeps them
               discard: /app/media    in utopia.yaml gives them up
               utopia deploy -a shop/cart    applies either line

  - title: more instances
    command: scale -a shop/cart 10
    console:
      - POST /v1/apps/shop/cart/plan:
          <<: *free
          release: 46
          title: ""
          changes: [{name: instances, text: 6 -> 10}]
          capacity: *fits
      - POST /v1/apps/shop/cart/deployments: {release: 46}
      - GET /v1/apps/shop/cart/deployments/46/events:
          - {n: 1, at: 6, text: 10 of 10 healthy, lines: []}
          - n: 2
            at: 6
            end: {status: 0, text: "Deployments keep this number until you change `instances` in utopia.yaml."}
    sent: [{do: scale, instances: 10}]
    status: 0
    screen: |
      shop/cart on prod
        instances   6 -> 10
      capacity      sufficient

        0:06   10 of 10 healthy

      Deployments keep this number until you change `instances` in utopia.yaml.

  - title: a word is not a number
    command: scale -a shop/cart ten
    console: []
    status: 2
    screen: |
      error: `ten` is not a number of instances
        next:  utopia scale N -a shop/cart
               utopia scale file -a shop/cart

  - title: a restart that is not rolled back
    command: restart -a shop/cart
    console:
      - POST /v1/apps/shop/cart/plan: {<<: *free, release: 46, title: restart, changes: [], capacity: *unknown}
      - POST /v1/apps/shop/cart/deployments: {release: 46}
      - GET /v1/apps/shop/cart/deployments/46/events:
          - n: 1
            at: 6
            end:
              status: 22
              text: ""
              error:
                what: "the restart failed and was NOT rolled back: Marathon does not answer"
                cause: ""
                next: [utopia why]
    status: 22
    screen: |
      shop/cart on prod      restart

      error: the restart failed and was NOT rolled back: Marathon does not answer
        next:  utopia why -a shop/cart

  - title: an application is removed in production, once its name is typed
    command: remove -a shop/cart
    typed: [shop/cart]
    console:
      - POST /v1/apps/shop/cart/plan: &gone
          <<: *free
          release: 46
          title: shop/cart is removed
          changes: [{name: instances, text: 6 -> 0}]
          capacity: *unknown
      - POST /v1/apps/shop/cart/deployments: {release: 46}
      - GET /v1/apps/shop/cart/deployments/46/events:
          - {n: 1, at: 4, end: {status: 0, text: shop/cart was removed after 4 s.}}
    sent: [{do: remove, base: v1}]
    status: 0
    screen: |
      shop/cart on prod      shop/cart is removed
        instances   6 -> 0

      Remove it? Type shop/cart to go on: shop/cart
      shop/cart was removed after 4 s.

  - title: another name removes nothing
    command: remove -a shop/cart
    typed: ["yes"]
    console: [{POST /v1/apps/shop/cart/plan: *gone}]
    status: 2
    screen: |
      shop/cart on prod      shop/cart is removed
        instances   6 -> 0

      Remove it? Type shop/cart to go on: yes
      error: you did not confirm it; nothing was changed

  - title: no answer to a request that has started a deployment
    command: scale -a shop/cart 10
    console:
      - POST /v1/apps/shop/cart/plan: {<<: *gone, title: ""}
      - POST /v1/apps/shop/cart/deployments: no console
      - POST /v1/apps/shop/cart/plan:
          {<<: *gone, running: {release: 46, by: dev1, why: "", seconds: 1, text: ""}}
      - GET /v1/apps/shop/cart/deployments/46/events:
          - {n: 1, at: 4, end: {status: 0, text: "Deployments keep this number."}}
    status: 0
    screen: |
      shop/cart on prod
        instances   6 -> 0

      Deployments keep this number.
