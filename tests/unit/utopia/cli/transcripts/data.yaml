---
transcripts:
  - title: data of all teams, with a host that does not answer
    command: data list
    console:
      - GET /v1/data:
          folders:
            - &used {app: shop/db, host: agent-1, bytes: 41943040, state: in use}
            - &left {app: shop/db, host: agent-2, bytes: 8192, state: left behind}
            - {app: shop/files, host: agent-2, bytes: null, state: stopped}
          unanswered: &silent [{host: agent-3, reason: no connection}]
    status: 14
    screen: |
      application   host      size       state
      shop/db       agent-1   40.0 MiB   in use
      shop/db       agent-2   8 KiB      left behind
      shop/files    agent-2   unknown    stopped

      to delete for good: utopia data remove -a shop/db --host agent-2

      The folders of these hosts are missing in the list:
        agent-3: no connection

  - title: data of the application in this folder, for programs
    command: data list --json
    file: "{name: db, team: shop}"
    console: [{GET /v1/apps/shop/db/data: {folders: [], unanswered: []}}]
    status: 0
    screen: |
      {"folders": [], "unanswered": []}

  - title: data is deleted after its name was typed
    command: data remove -a shop/db
    typed: [shop/db]
    console:
      - GET /v1/apps/shop/db/data: &one {folders: [*left], unanswered: []}
      - DELETE /v1/apps/shop/db/data/agent-2: {finished: true}
    status: 0
    screen: |
      application   host      size    state
      shop/db       agent-2   8 KiB   left behind

      Delete this data on prod for good? Type shop/db to go on: shop/db
      Deleted the data of shop/db on agent-2.

  - title: a removal names the former folders that stay
    command: data remove -a shop/db --yes
    console:
      - GET /v1/apps/shop/db/data: {folders: [*left], former: &aside [{host: agent-2, name: before-1}], unanswered: []}
      - DELETE /v1/apps/shop/db/data/agent-2: {finished: true}
    status: 0
    screen: |
      application   host      size    state
      shop/db       agent-2   8 KiB   left behind

      Deleted the data of shop/db on agent-2.
      Folders that a restore has set aside stay until you remove them.
      next: utopia data remove -a shop/db --host agent-2 --former before-1

  - title: a removal finds only former folders
    command: data remove -a shop/db --yes
    console: [{GET /v1/apps/shop/db/data: {folders: [], former: *aside, unanswered: []}}]
    status: 2
    screen: |
      error: shop/db has only former folders; nothing was deleted
        next:  utopia data remove -a shop/db --host agent-2 --former before-1

  - title: another answer deletes no data
    command: data remove -a shop/db
    typed: ["y"]
    console: [{GET /v1/apps/shop/db/data: *one}]
    status: 2
    screen: |
      application   host      size    state
      shop/db       agent-2   8 KiB   left behind

      Delete this data on prod for good? Type shop/db to go on: y
      error: you did not confirm it; nothing was changed

  - title: no data is deleted without a terminal
    command: data remove -a shop/db
    console: []
    status: 2
    screen: |
      error: there is no terminal to ask; nothing was deleted
        next:  run the same command with --yes

  - title: data on two hosts needs a choice
    command: data remove -a shop/db --yes
    console: [{GET /v1/apps/shop/db/data: {folders: [*used, *left], unanswered: []}}]
    status: 2
    screen: |
      error: shop/db has data on 2 hosts; nothing was deleted
        next:  utopia data remove -a shop/db --host agent-1    in use
               utopia data remove -a shop/db --host agent-2    left behind

  - title: a silent host could have the data that is meant
    command: data remove -a shop/db --yes
    console: [{GET /v1/apps/shop/db/data: {folders: [*left], unanswered: *silent}}]
    status: 7
    screen: |
      error: cannot check all hosts for data of shop/db; nothing was deleted
          agent-3: no connection
        next:  utopia data remove -a shop/db --host agent-2    left behind

  - title: a move needs a terminal or --yes
    command: data move shop/db
    console: []
    status: 2
    screen: |
      error: a move stops the application, and there is no terminal to ask; nothing was changed
        next:  run the same command with --yes, or with --plan

  - title: a move shows the downtime, asks, and goes to the planned host
    command: data move shop/db
    typed: [y]
    console:
      - POST /v1/apps/shop/db/plan:
          app: shop/db
          environment: prod
          production: false
          title: release 3 -> 4, data moves to agent-2
          changes:
            - {name: data, text: agent-1 -> agent-2 (40.0 MiB)}
            - {name: downtime, text: shop/db is stopped until the copy is verified and it starts again}
          changed: true
          capacity: {fits: true, text: "", lines: []}
          base: v1
          running: null
          move: {from: agent-1, to: agent-2}
      - POST /v1/apps/shop/db/deployments: {release: 4}
      - GET /v1/apps/shop/db/deployments/4/events:
          - {n: 1, at: 5, text: "copied 40.0 MiB, verifying"}
          - {n: 2, at: 9, end: {status: 0, text: The data of shop/db is on agent-2.}}
    sent: [{do: move, to: agent-2, base: v1}]
    status: 0
    screen: |
      shop/db on prod        release 3 -> 4, data moves to agent-2
        data        agent-1 -> agent-2 (40.0 MiB)
        downtime    shop/db is stopped until the copy is verified and it starts again

      Stop shop/db and move its data? (y/n) y
        0:05   copied 40.0 MiB, verifying

      The data of shop/db is on agent-2.

  - title: a backup shows its progress, and does not warn of ordinary files that changed
    command: data backup -a shop/db
    console:
      - POST /v1/apps/shop/db/backups:
          - {progress: reading the folder on agent-1}
          - {}
          - {backup: {name: 20261226-084015, bytes: 41943040, command: false, changed: 2}}
    status: 0
    screen: |2
        0:00   reading the folder on agent-1

      Backup 20261226-084015 of shop/db is complete: 40.0 MiB.

  - title: a backup whose end does not arrive is no success
    command: data backup -a shop/db
    console:
      - POST /v1/apps/shop/db/backups: [{}]
    status: 23
    screen: |
      error: the connection was lost; the backup of shop/db continues if it has started
        cause: the console has stopped
        next:  utopia data backups -a shop/db    shows the result

  - title: the list of backups shows those without data, and why
    command: data backups -a shop/db
    console:
      - GET /v1/apps/shop/db/backups:
          backups:
            - {name: 20261226-120000, at: 1798286400, problem: the command failed, output: [no login]}
            - {name: 20261226-060000, at: 1798264800, bytes: 41943040, command: true, changed: 2, by: dev1}
            - {name: 20261226-000000, at: 1798243200, bytes: 41943040, command: false, changed: 2}
    status: 0
    screen: |
      name              taken          by         size       content
      20261226-120000   26 Dec 12:00   platform   -          NO DATA: the command failed
      20261226-060000   26 Dec 06:00   dev1       40.0 MiB   files, after the backup command
      20261226-000000   26 Dec 00:00   platform   40.0 MiB   files; 2 changed while they were read

      Last lines of the command in 20261226-120000:
        no login

  - title: a restore needs a terminal or --yes
    command: data restore -a shop/db
    console: []
    status: 2
    screen: |
      error: a restore replaces the data, and there is no terminal to ask; nothing was changed
        next:  run the same command with --yes, or with --plan

  - title: a restore asks, and starts with the planned backup and host
    command: data restore -a shop/db
    typed: [y]
    console:
      - POST /v1/apps/shop/db/plan:
          app: shop/db
          environment: prod
          production: false
          title: release 3 -> 4, data from 20261226-084015
          changes:
            - {name: data, text: "backup 20261226-084015, 3 hours old (40.0 MiB) -> agent-1"}
          changed: true
          capacity: {fits: true, text: "", lines: []}
          base: v1
          running: null
          move: {from: agent-1, to: agent-1, backup: 20261226-084015}
      - POST /v1/apps/shop/db/deployments: {release: 4}
      - GET /v1/apps/shop/db/deployments/4/events:
          - {n: 1, at: 9, end: {status: 0, text: shop/db has the data of 20261226-084015.}}
    sent: [{do: restore, backup: 20261226-084015, to: agent-1, base: v1}]
    status: 0
    screen: |
      shop/db on prod        release 3 -> 4, data from 20261226-084015
        data        backup 20261226-084015, 3 hours old (40.0 MiB) -> agent-1

      Replace the data of shop/db, and restart it? (y/n) y
      shop/db has the data of 20261226-084015.

  - title: a former folder is deleted by its name
    command: data remove -a shop/db --former before-20261226-084015 --yes
    console:
      - GET /v1/apps/shop/db/data:
          folders: [{app: shop/db, host: agent-1, bytes: 41943040, state: in use}]
          former: [{app: shop/db, host: agent-1, bytes: 41943040, state: former, name: before-20261226-084015}]
          unanswered: []
      - DELETE /v1/apps/shop/db/data/agent-1/before-20261226-084015: {finished: true}
    status: 0
    screen: |
      application   host      size       state
      shop/db       agent-1   40.0 MiB   former: before-20261226-084015

      Deleted the former folder before-20261226-084015 of shop/db on agent-1.

  - title: a console of an older release cannot restore
    command: data restore -a shop/db --yes
    console:
      - POST /v1/apps/shop/db/plan:
          http: 400
          error:
            status: 2
            what: the request is invalid; nothing was changed
            lines: ["backup: no such setting", "to: no such setting"]
      - GET /v1/about: {environment: prod, version: 0.5.0, wheel: "https://console/utopia.whl"}
    status: 3
    screen: |
      error: prod runs release 0.5.0, which is too old for this `utopia`
        next:  install the one that fits: pip install https://console/utopia.whl
               or ask an operator to upgrade the environment

  - title: the folder that replaces a lost one is kept
    command: data accept -a shop/db
    console: [{POST /v1/apps/shop/db/data/accept: {app: shop/db, host: agent-1, accepted: true}}]
    status: 0
    screen: |
      shop/db goes on with its present folder on agent-1. Backups save it from now on.

  - title: an application may empty its own folder
    command: data accept --may-be-empty -a shop/db
    console:
      - GET /v1/about: {version: 0.6.0}
      - POST /v1/apps/shop/db/data/accept?may_be_empty=true: {host: agent-1, accepted: true, may_be_empty: true}
    status: 0
    screen: |
      shop/db may empty the folders on agent-1 that were reported, or are empty now.
