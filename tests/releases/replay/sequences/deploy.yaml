# docs/develop: deployments, config and secrets.
releases:
  environment: {}
  files:
    utopia.yaml: &cart "{name: cart, team: shop, image: 'example/cart:1', port: 8080, health: /health}"
  steps:
    - utopia plan
    - utopia deploy --why "faster checkout"
    - UTOPIA_TOKEN=$CI_TOKEN utopia deploy -e $URL --tag 2 --wait 10m
    - utopia plan --tag 3 --out ~/plan.json
    - utopia deploy --plan ~/plan.json
    - utopia releases
    - utopia rollback
    - utopia rollback 1 --only image
    - utopia scale 3
    - utopia deploy --overwrite
    - utopia status --all
    - utopia logs --instance 00000000
    - {run: utopia deploy --tag broken, as: script, may fail: true}
    - {run: utopia remove, may fail: true}
    - utopia remove --yes

canary:
  environment: {}
  files: &canary
    utopia.yaml: "{name: cart, team: shop, image: 'example/cart:1', port: 8080, health: /health, update: {canary: 0%}}"
  steps:
    - utopia deploy
    - utopia deploy --tag 2
    - utopia promote

stopped canary:
  environment: {}
  files: *canary
  steps:
    - {run: utopia deploy && utopia deploy --tag 2, as: script}
    - utopia rollback --stop 2

previews:
  environment: {}
  files:
    utopia.yaml: "{name: cart, team: shop, image: 'example/cart:1', port: 8080, health: /health, uses: [stock], secrets: [STRIPE_KEY]}"
    stock.utopia.yaml: "{name: stock, team: shop, image: 'example/stock:1', port: 8080, health: /health}"
  steps:
    - echo live | utopia secret set STRIPE_KEY
    - utopia deploy --all
    - echo trial | utopia secret set STRIPE_KEY --previews
    - utopia preview pr-12 --all
    - utopia preview --list
    - utopia preview pr-12 --end
    - echo https://chat.example.com/hook | utopia webhook set
    - utopia webhook show

config:
  environment: {}
  files: {utopia.yaml: *cart, .env: "COLOUR=blue\nGREETING='good day'\n"}
  steps:
    - {run: utopia deploy, as: script}
    - utopia config set MAX_ITEMS=200 REGION=eu
    - utopia config import .env
    - utopia rollback
    - utopia config redo 2
    - utopia config set --later --plain PUBLIC_KEY=an-example
    - utopia config unset --later REGION
    - utopia config list
    - {run: utopia deploy, as: script}

secrets:
  environment: {}
  files:
    utopia.yaml: "{name: cart, team: shop, image: 'example/cart:1', port: 8080, health: /health, secrets: [DATABASE_PASSWORD]}"
  steps:
    - echo own | utopia secret set --local DATABASE_PASSWORD
    - {run: utopia deploy, may fail: true}
    - echo first | utopia secret set DATABASE_PASSWORD
    - {run: utopia deploy, as: script}
    - echo second | utopia secret set DATABASE_PASSWORD
    - utopia restart
    - utopia rollback
    - echo third | utopia secret set DATABASE_PASSWORD
    - utopia secret revert DATABASE_PASSWORD
    - utopia secret forget DATABASE_PASSWORD --yes
    - utopia secret list

script at a terminal:
  environment: {written: [/srv/reports/today.csv]}
  files: {utopia.yaml: *cart}
  steps:
    - {run: utopia deploy, as: script}
    - {run: utopia restart, as: script}
    - {run: CI=true utopia restart, as: terminal, may fail: true}
    - {run: CI=true utopia config set REGION=eu, as: terminal, may fail: true}
    - {run: CI=true utopia deploy --tag 2, as: terminal, may fail: true}
    - {run: utopia restart, as: terminal, may fail: true}
