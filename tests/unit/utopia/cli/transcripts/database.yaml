---
transcripts:
  - title: a backup finds the only database of the application
    command: database backup
    file: &cart "{name: cart, team: shop, port: 80, health: /, databases: {DB: postgres}}"
    console:
      - &listed
        GET /v1/databases?team=shop:
          databases:
            - {app: shop/cart-postgres, name: cart-postgres, users: {shop/cart: [DB]}}
            - {app: shop/other, name: other, users: {}}
      - POST /v1/apps/shop/cart-postgres/backups: [{backup: {name: 20261226-084015, bytes: 8192}}]
    status: 0
    screen: |
      Backup 20261226-084015 of shop/cart-postgres is complete: 8 KiB.

  - title: an empty list names its team
    command: database list
    file: *cart
    console: [{"GET /v1/databases?team=shop": {databases: []}}]
    status: 0
    screen: |
      Found no databases of team shop. Add `databases: {DATABASE_URL: postgres}` to utopia.yaml, and deploy.

  - title: the backups of a named database
    command: database backups other
    file: *cart
    console: [*listed, {GET /v1/apps/shop/other/backups: {backups: []}}]
    status: 0
    screen: |
      shop/other has no backup yet.
      next: utopia data backup -a shop/other

  - title: the plan for the restore of a database needs no terminal
    command: database restore DB --backup 20261226-084015 --plan
    file: *cart
    console:
      - *listed
      - POST /v1/apps/shop/cart-postgres/plan: {http: 400, error: {status: 3, what: there is no such backup}}
    sent: [{do: restore, backup: 20261226-084015}]
    status: 3
    screen: |
      error: there is no such backup

  - title: a time is sent in UTC
    command: database restore --at '2026-01-31 14:05:09+01' --yes
    file: *cart
    console:
      - *listed
      - POST /v1/apps/shop/cart-postgres/plan:
          {http: 422, error: {status: 3, what: the archive does not reach that time}}
    sent: [{do: restore, at: "2026-01-31T13:05:09Z"}]
    status: 3
    screen: |
      error: the archive does not reach that time

  - title: a time and a backup contradict each other
    command: database restore --at latest --backup 20261226-084015 --yes
    file: *cart
    console: [*listed]
    status: 2
    screen: |
      error: --at cannot be combined with --backup; nothing was changed
        next:  use one of them

  - title: an empty new name does not mean the live database
    command: database restore --into "" --yes
    console: []
    status: 2
    screen: |
      error: --into is empty; nothing was changed
        next:  give it a value, or leave it out

  - title: an empty name does not mean the newest backup
    command: database restore --backup "" --yes
    console: []
    status: 2
    screen: |
      error: --backup is empty; nothing was changed
        next:  give it a value, or leave it out

  - title: a command for data folders leads to the one for databases
    command: data restore --yes
    file: *cart
    console: []
    status: 2
    screen: |
      error: utopia.yaml has `databases`, but no `data`; nothing was changed
        next:  utopia database restore

  - title: the backup of a folder says that it lacks the databases
    command: data backup
    file: "{name: cart, team: shop, port: 80, health: /, data: /files, databases: {DB: postgres}}"
    console: [{POST /v1/apps/shop/cart/backups: [{backup: {name: 20261226-084015, bytes: 8192}}]}]
    status: 0
    screen: |
      warning: this leaves out the application's databases; for those, run `utopia database backup`
      Backup 20261226-084015 of shop/cart is complete: 8 KiB.

  - title: the loss of a database is accepted
    command: database accept --yes
    file: *cart
    console: [*listed, {POST /v1/apps/shop/cart-postgres/data/accept: {host: agent-1, accepted: true}}]
    status: 0
    screen: |
      shop/cart-postgres goes on without its lost data. Watch it: utopia status -w -a shop/cart-postgres
