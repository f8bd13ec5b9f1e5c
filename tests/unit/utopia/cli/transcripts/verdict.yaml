# After "live", the platform watches the release.
file: &file |
  name: cart
  team: shop
  image: registry.example.com/shop/cart:2
about: &about
  GET /v1/about: {environment: prod, production: true, registry: null}
plan: &plan
  POST /v1/apps/shop/cart/plan: &planned
    app: shop/cart
    environment: prod
    production: true
    changed: true
    base: v1
    running: null
    rules: null
    release: 2
    title: release 1 -> 2
    changes: []
    capacity: {fits: true, text: sufficient, lines: []}
start: &start
  POST /v1/apps/shop/cart/deployments: {release: 2}
live: &live
  GET /v1/apps/shop/cart/deployments/2/events:
    - {n: 1, at: 4, end: {status: 0, text: Release 2 is live., watch: {seconds: 30, text: The platform watches it.}}}

transcripts:
  - &waits
    title: without a terminal, deploy waits for the verdict, also across a lost connection
    file: *file
    command: deploy
    console:
      - *about
      - *plan
      - *start
      - *live
      - GET /v1/apps/shop/cart/releases/2/verdict:
          - {n: 1, at: 16, text: "5d3e on agent-1 exited with status 1, rolling back", lines: []}
      - GET /v1/apps/shop/cart/releases/2/verdict?after=1:
          - {n: 2, at: 21, end: {status: 21, text: rolled back}}
    status: 21
    screen: |
      shop/cart on prod      release 1 -> 2
      capacity      sufficient

      Release 2 is live.

      The platform watches it.
      Waiting for the verdict. `--no-verdict` does not wait.
        0:16   5d3e on agent-1 exited with status 1, rolling back
        0:21   rolled back

  - {<<: *waits, title: --verdict waits at a terminal, command: deploy --verdict, typed: []}

  - &returns
    title: --no-verdict returns at live
    file: *file
    command: deploy --no-verdict
    console: [*about, *plan, *start, *live]
    status: 0
    screen: |
      shop/cart on prod      release 1 -> 2
      capacity      sufficient

      Release 2 is live.

      The platform watches it.

  - {<<: *returns, title: at a terminal deploy returns at live, command: deploy, typed: []}

  - title: a deploy without a change waits for the verdict on the live release
    file: *file
    command: deploy
    console:
      - *about
      - &watched
        POST /v1/apps/shop/cart/plan: {<<: *planned, changed: false, title: release 2, watch: {text: It is watched.}}
      - GET /v1/apps/shop/cart/releases/2/verdict:
          - {n: 1, at: 21, end: {status: 21, text: rolled back}}
    status: 21
    screen: |
      shop/cart on prod      release 2
      capacity      sufficient

      It is watched.
      Waiting for the verdict. `--no-verdict` does not wait.
        0:21   rolled back

  - title: --detach does not wait for the verdict on the live release
    file: *file
    command: deploy --detach
    console: [*about, *watched]
    status: 0
    screen: |
      shop/cart on prod      release 2
      capacity      sufficient

      It is watched.
