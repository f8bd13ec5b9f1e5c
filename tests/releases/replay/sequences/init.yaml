# docs/develop: containers, frameworks and Compose.
source code:
  environment: {}
  files:
    cart/package.json: '{"name": "cart", "scripts": {"start": "node server.js"}, "engines": {"node": "20"}}'
    cart/server.js: 'require("http").createServer((_, answer) => answer.end("ok")).listen(process.env.PORT)'
    site/index.html: <h1>Shop</h1>
    api/requirements.txt: &requirements "flask==3.0.3\ngunicorn==22.0.0\n"
    api/Procfile: &procfile "web: gunicorn app:app\nrelease: python migrate.py\n"
    api/app.py: &flask |
      import os
      from flask import Flask
      app = Flask(__name__)
      app.secret_key = os.environ.get("SECRET_KEY", "dev")
  steps:
    - cd cart && utopia init
    - utopia deploy
    - cd ../site && utopia init
    - cd ../api && utopia init --config SECRET_KEY=an-example
    - utopia deploy
    - cd .. && utopia init --from shop/cart -a shop/copy

frameworks:
  environment: {}
  files:
    {api/requirements.txt: *requirements, api/app.py: *flask, cart/requirements.txt: *requirements, cart/app.py: *flask,
     cart/Procfile: *procfile, cart.env: "SECRET_KEY=first\nMAIL_TOKEN=second\nREGION=eu\nDATABASE_URL=postgres://old.example/cart\n"}
  steps:
    - cd api && utopia init
    - utopia deploy -f utopia.yaml --local-secrets
    - cd ../cart && utopia init --offline --config ../cart.env
    - utopia secret import ../cart.env --only SECRET_KEY MAIL_TOKEN
    - utopia config import ../cart.env --except DATABASE_URL SECRET_KEY MAIL_TOKEN
    - utopia deploy

compose:
  environment: {exec: true}
  files:
    shop.sql: "SELECT 1;\n"
    source/compose.yaml: |
      services:
        web:
          image: example/web:1
          ports: ["8080:8080"]
          environment: {DATABASE_URL: "postgres://shop:an-example@db/shop"}
          depends_on: [db]
        db:
          image: postgres:16
          environment: {POSTGRES_USER: shop, POSTGRES_PASSWORD: an-example}
          volumes: ["rows:/var/lib/postgresql/data"]
      volumes: {rows: {}}
  steps:
    - cp -r source build-1 && cd build-1
    - utopia init --yes
    - utopia deploy --all --local-secrets
    - {run: utopia exec -f db.utopia.yaml -- psql -U shop shop <../shop.sql, as: text}
    - cd .. && rm -r build-1 && cp -r source build-2 && cd build-2
    - utopia init --yes
    - {run: utopia deploy --all --local-secrets, as: script}

compose with two ports:
  environment: {}
  files:
    shop/compose.yaml: |
      services:
        web:
          image: example/web:1
          ports: ["8080:8080"]
          environment: {API_URL: "http://api:9000"}
          depends_on: [api]
        api:
          image: example/api:1
          ports: ["9000:9000"]
  steps:
    - cd shop && utopia init
    - {run: utopia deploy --all, as: script}
    - utopia calls -a shop/web
    - utopia calls --all

env file:
  environment: {}
  files:
    cart/Dockerfile: "FROM example/web:1\n"
    cart/.env: "REGION=eu\nMAIL_PASSWORD=an-example\n"
  steps:
    - cd cart && utopia init --config .env
    - utopia config import .env --except MAIL_PASSWORD
    - {run: utopia deploy, as: script, may fail: true}

another Dockerfile:
  environment: {}
  files:
    cart/docker/Dockerfile: "FROM example/base:1\nCOPY app.py /\nEXPOSE 8080\nCMD [\"python3\", \"/app.py\"]\n"
    cart/app.py: *flask
  steps:
    - cd cart && utopia init --dockerfile docker/Dockerfile
    - utopia deploy
