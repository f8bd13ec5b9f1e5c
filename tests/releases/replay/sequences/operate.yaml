# The README, docs/start/own-machines.md and docs/operate.
one host:
  steps:
    - bootstrap init prod --host root@10.20.0.10
    - bootstrap validate --env prod
    - bootstrap firewall --env prod
    - bootstrap nodes --env prod
    - {run: bootstrap artifacts list --env prod, as: keys}

several hosts:
  steps:
    - bootstrap init prod --admin 10.20.0.10 --control '10.20.0.[11:13]' --agent '10.20.1.[1:3]' --edge 10.20.0.21
      --domain apps.example.com --user debian --wireguard
    - bootstrap init stage --host root@10.30.0.10 --lab
    - {run: bootstrap plan --env prod, as: script}
    - "sed -i 's/^settings:$/&\\n  zookeeper: {heap: 2g}/' stage/cluster.yaml"
    - bootstrap env diff stage prod
    - bootstrap env promote stage prod

rented host:
  steps:
    - bootstrap init prod --host root@203.0.113.10 --domain apps.example.com --acme
    - bootstrap firewall --env prod
    - bootstrap init old --host root@203.0.113.10 --provider marathon=marathon --provider ingress=bamboo

people:
  environment: {}
  steps:
    - utopia admin people add dev2 --team shop | tee ~/invitation
    - utopia admin tokens add nightly --team shop
    - utopia admin tokens add pulls --team shop --only-previews
    - utopia admin tokens list
    - echo "$PASSWORD" | utopia login $URL$(grep -o -m1 '/welcome/[^"]*' ~/invitation) --ca ~/ca.pem --password-stdin
    - {run: utopia admin people remove dev1, may fail: true}
    - echo "$PASSWORD" | utopia login $URL --user operator --ca ~/ca.pem --password-stdin
    - utopia admin people change dev2 --team shop --team pay
    - utopia admin people list
    - utopia admin people remove dev2

without DNS:
  environment: {}
  steps:
    - echo $CI_TOKEN | utopia login $URL --address 127.0.0.1 --ca ~/ca.pem --token-stdin
    - utopia status --all

house rules:
  environment: {}
  files:
    utopia.yaml: "{name: cart, team: shop, image: 'example/cart:latest', port: 8080, health: /health}"
    prod.yaml: "{memory-bounds: {least: 64, most: 8192}, owner-named: warn, team-quota: {default: {instances: 40}}}"
  steps:
    - utopia admin rules push prod.yaml --plan
    - utopia admin rules push prod.yaml
    - utopia rules
    - {run: utopia validate, may fail: true}
    - {run: utopia deploy, may fail: true}
    - utopia rules ask image-pinned --until $(date -I -d '30 days') --why "the vendor has no tags"
    - utopia admin waive list
    - utopia admin waive grant shop/cart image-pinned
    - {run: utopia deploy, as: script}

aliases of SSH:
  files:
    prod.ssh: "Host 10.20.0.10\n  HostName 203.0.113.10\nHost *\n  User debian\n"
  steps:
    - bootstrap init prod --domain prod.example.com --ssh-config prod.ssh
      --admin 10.20.0.10 --control 10.20.0.11 --agent 10.20.0.12 --edge 10.20.0.13
    - bootstrap validate --env prod

own role:
  steps:
    - bootstrap init stage --host root@10.30.0.10 --lab
    - bootstrap role ledger
    - "mkdir -p states/motd && echo '/etc/motd: {file.managed: [{contents: Hello}]}' >states/motd/init.sls"
    - "sed -i 's/^states: {}$/states: {motd: {}}/' stage/cluster.yaml"
    - bootstrap scenario motd --env stage
    - bootstrap validate --env molecule-ledger
    - bootstrap validate --env molecule-motd
