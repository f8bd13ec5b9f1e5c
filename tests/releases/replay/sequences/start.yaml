# The README, and docs/start.
readme:
  environment: {}
  steps:
    - mkdir cart && cd cart
    - {run: utopia init && utopia deploy, as: terminal, types: y}
    - echo 'print("new")' >>app.py && utopia deploy
    - utopia status
    - utopia why
    - {run: utopia logs -f, as: stream}
    - utopia rollback

secret key:
  environment: {}
  files:
    cart/Dockerfile: &dockerfile |
      FROM python:3.12-slim
      WORKDIR /app
      COPY . .
      CMD ["python", "app.py"]
    cart/requirements.txt: "flask==3.0.3\n"
    cart/app.py: |
      import os
      from flask import Flask
      SECRET_KEY = os.environ.get("SECRET_KEY", "dev")
      app = Flask(__name__)
      app.run("0.0.0.0", 8080)
  steps:
    - cd cart && utopia init --yes
    - {run: utopia deploy, may fail: true}

first application:
  environment: {exec: true}
  files:
    Dockerfile: *dockerfile
    utopia.yaml: |
      name: orders
      team: shop
      owner: orders@example.com
      port: 8000
      health: /health
      instances: 2
      memory: 192
      databases: {DATABASE_URL: postgres}
      release: django-admin migrate
      processes:
        worker: {command: django-admin confirm, memory: 96}
      jobs:
        nightly: {command: django-admin expire, schedule: "30 2 29 2 *", timezone: Europe/Berlin, timeout: 10m, retries: 2}
  steps:
    - utopia validate
    - "echo 'secrets: [SECRET_KEY]' >>utopia.yaml"
    - echo an-example | utopia secret set SECRET_KEY
    - utopia deploy --why "first release"
    - utopia status
    - utopia config set KEEP_DAYS=90
    - utopia scale worker=2
    - utopia job run nightly
    - {run: utopia job run -- django-admin showmigrations, as: text}
    - utopia job list
    - {run: utopia exec -- printenv KEEP_DAYS, as: text}
    - utopia logs --process worker
    - utopia restart --process worker
    - utopia rollback
    - utopia config history
    - utopia remove --yes
    - utopia database remove --yes orders-postgres
    - utopia secret unset SECRET_KEY
