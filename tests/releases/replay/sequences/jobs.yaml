# docs/develop/jobs.md
jobs:
  environment: {exec: true}
  files: &files
    fix.sql: "UPDATE items SET price = 1;\n"
    utopia.yaml: |
      {name: cart, team: shop, image: "example/cart:1", port: 8080, health: /health, instances: 1,
       jobs: {nightly: {command: [./slow], schedule: "0 3 29 2 *"}}}
  steps:
    - {run: utopia deploy, as: script}
    - {run: "utopia job run -- 'grep -c ERROR /data/log | tee /data/count'", as: text}
    - {run: utopia job run --memory 2048 --timeout 3h -- ./export >export.csv, as: text}
    - {run: utopia job run --entrypoint env -- false, as: text, may fail: true}
    - {run: utopia job run -- psql <fix.sql, as: text}
    - {run: "utopia job run nightly --detach && until [ -e ~/started ]; do sleep 0.1; done", as: script}
    - utopia job stop nightly
    - {run: utopia job logs -f nightly, as: text}
    - {run: utopia exec -- pg_dump shop >shop.sql, as: text}
    - {run: utopia exec -- psql shop <fix.sql, as: text}
    - {run: utopia exec -- false, as: text, may fail: true}
    - {run: "utopia forward cart 0:8080", as: stream}

jobs without exec:
  environment: {}
  files: *files
  steps:
    - {run: utopia deploy, as: script}
    - {run: utopia job run -- psql <fix.sql, as: text, may fail: true}
    - {run: utopia job run --no-input -- psql <fix.sql, as: text}
    - {run: true | utopia job run -- psql, as: text}
    - run: (until [ -e ~/started ]; do sleep 0.1; done; cat fix.sql; touch ~/finish) | utopia job run -- ./slow now
      as: text
      may fail: true
    - {run: utopia exec -- hostname, as: text, may fail: true}
