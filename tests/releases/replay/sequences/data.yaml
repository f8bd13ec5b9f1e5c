# docs/develop: data and databases.
data:
  environment: {}
  files: &files
    utopia.yaml: "{name: files, team: shop, image: 'example/files:1', port: 8080, health: /health, data: /data}"
  steps:
    - utopia deploy
    - utopia data list
    - utopia data accept
    - {run: utopia data remove --host 127.0.0.1 --yes, may fail: true}
    - utopia remove --yes
    - utopia data list --all
    - utopia data remove -a shop/files --host 127.0.0.1 --yes

databases:
  environment: {exec: true}
  files: &cart
    utopia.yaml: |
      {name: cart, team: shop, image: "example/cart:1", port: 8080, health: /health,
       databases: {DATABASE_URL: {engine: postgres, version: 15}}}
  steps:
    - utopia database build postgres:15
    - {run: utopia deploy, as: script}
    - utopia database list
    - {run: "utopia database connect DATABASE_URL -- -c 'SELECT 1'", as: text}
    - utopia database export DATABASE_URL --to cart.dump
    - utopia database upgrade DATABASE_URL --to 17 --yes
    - {run: utopia database remove cart-postgres --yes, may fail: true}

database password:
  environment: {exec: true}
  files: *cart
  steps:
    - {run: utopia deploy, as: script}
    - utopia database password DATABASE_URL --yes

wrapper that adds -a:
  environment: {exec: true}
  files:
    pay/utopia.yaml: |
      {name: api, team: pay, image: "example/api:1", port: 8080, health: /health,
       databases: {DATABASE_URL: {engine: postgres, version: 15, name: db}}}
  steps:
    - {run: utopia deploy -f pay/utopia.yaml, as: script}
    - {run: utopia database connect pay/db -a shop/cart, as: text, may fail: true}
    - {run: "utopia forward pay/db 0:5432 -a shop/cart", as: stream, may fail: true}
