---
# `gives`: all applications, with some of their settings. `notes`: some, but every refusal. `hunter2` is a password.
names-and-ports:
  services:
    web: {image: server, ports: ["443:443", "81:80"], environment: {API: "http://my_api:7000"}, links: ["db:sql"]}
    my_api: {image: a, container_name: api, expose: [53/udp], environment: {BACK: "http://web"}}
    db: {image: "postgres:16", ports: ["5432:5432"]}
    admin: {image: a, ports: ["127.0.0.1:80:80"]}
    git: {image: a, ports: ["2222:22"]}
    worker: {image: server, command: work}
  gives:
    web: {port: 80, private: null, uses: [db, my-api], aliases: {sql: db, my_api: my-api, api: my-api}}
    my-api: {port: 7000, ports: {udp-53: 53/udp}, private: true, uses: [web]}
    db: {port: 5432, private: true, uses: null}
    admin: {private: true, image: "a:latest"}
    git: {tcp: 15022}
    worker: {port: null, command: [work]}
passwords:
  files:
    .env: "DB_PASSWORD=hunter2\n"
    app.ini: "login = hunter2"
    key.txt: hunter2-key
  secrets: {api-key: {file: key.txt}}
  services:
    db: {image: postgres, environment: {POSTGRES_PASSWORD: $DB_PASSWORD, POSTGRES_USER: shop, PIN_PASSWORD: 1234}}
    cache: {image: redis, command: --requirepass hunter2a, healthcheck: {test: [CMD, redis-cli, -a, hunter2a, ping]}}
    web:
      image: a
      environment: {URL: "redis://:hunter2b@cache", ODD: u/$DB_PASSWORD, DSN: Pwd=hunter2c;, R: hunter2a7b8c9d0e1f, T: $$URL}
      volumes: [./app.ini:/etc/app.ini]
      secrets: [api-key]
  gives:
    db: {secrets: [POSTGRES_PASSWORD, PIN_PASSWORD], config: {POSTGRES_USER: shop}}
    cache: {entrypoint: [], command: 'docker-entrypoint.sh --requirepass "${COMMAND_PASSWORD}"'}
    web:
      secrets: [URL, ODD, DSN, R, {APP_INI: {file: /etc/app.ini}}, {API_KEY: {file: /run/secrets/api-key}}, T]
      uses: [cache, db]
a-password-keeps-its-name:
  files: {.env: "REDIS_PASS=hunter2\n"}
  services:
    store: {image: redis, command: --requirepass $REDIS_PASS}
    api: {image: a, environment: {URL: &url "redis://:$REDIS_PASS@store", REDIS_PASS: $REDIS_PASS}}
    other: {image: a, environment: {URL: *url, REDIS_PASS: hunter2b}}
  gives:
    store: {secrets: [REDIS_PASS]}
    api: {secrets: [REDIS_PASS], config: {URL: "redis://:${REDIS_PASS}@store"}}
    other: {secrets: [URL, REDIS_PASS]}
a-password-that-is-a-name:
  services: {postgres: {image: postgres, environment: {POSTGRES_PASSWORD: postgres, POSTGRES_USER: postgres}}}
  gives: {postgres: {secrets: [POSTGRES_PASSWORD], config: {POSTGRES_USER: postgres}}}
folders:
  files:
    Dockerfile: "FROM a AS one\nWORKDIR /app\nCOPY . .\nVOLUME /state\nFROM one\nVOLUME /other\n"
    app.py: ""
    notes/a.md: ""
    conf/a.conf: a
  volumes: {v: null}
  services:
    web:
      build: {context: ., target: one}
      volumes: [.:/app, ./app.py:/app/app.py, /app/node_modules, v:/v, ./notes:/notes, ./new:/new,
                ./conf:/etc/a.d, /etc/localtime:/etc/localtime]
  gives: {web: {data: [/v, /notes, /new, /state], files: {/etc/a.d/a.conf: conf/a.conf}}}
  notes: [left out volumes /app, check volumes /notes]
one-time-services:
  services:
    db: {image: postgres}
    migrate: {image: a, command: migrate, environment: {ALL: 1}, depends_on: [db]}
    buckets: {image: server}
    worker: {image: a, depends_on: {migrate: &done {condition: service_completed_successfully}}}
    web: {image: a, ports: [80], depends_on: {migrate: *done, buckets: *done}}
  gives:
    db: {}
    buckets: {instances: 0, release: [/start, serve], port: null}
    worker: {uses: [web], release: null}
    web: {release: {command: [migrate], config: {ALL: "1"}}, uses: [buckets, db]}
clients-with-the-image-of-a-database:
  services:
    main: {image: redis}
    replica: {image: redis, command: redis-server --replicaof main 6379}
    seed: {image: redis, command: redis-cli -h main set a b}
    watch: {image: redis, command: redis-cli -h replica monitor}
  gives: {main: {}, replica: {uses: [main]}, seed: {uses: [main]}, watch: {port: null, uses: [replica]}}
paths-of-the-former-server:
  files: {conf/a.conf: a, one/b.conf: b, two/b.conf: b}
  services: {a: {image: a, volumes: [/former/a.conf:/etc/a.conf, /former/b.conf:/etc/b.conf]}}
  gives: {a: {files: {/etc/a.conf: conf/a.conf}}}
  notes: [check volumes /etc/a.conf, refused volumes /etc/b.conf]
repositories:
  services:
    a: {build: {context: "https://git.test/a.git#main", dockerfile: ci/Dockerfile}}
    b: {build: "https://me:hunter2@git.test/a.git"}
  gives: {a: {build: {context: "https://git.test/a.git#main", dockerfile: ci/Dockerfile}}, b: {}}
  notes: [refused build.context]
other-keys:
  services:
    a:
      image: server
      environment: {node.name: a}
      cap_add: [CHOWN]
      logging: {driver: none}
      stop_grace_period: 1m30s
      deploy: {replicas: 2, mode: global, resources: {limits: {memory: 1G, cpus: "0.5", pids: 5}}}
  gives: {a: {command: [env, node.name=a, /start, serve], instances: 2, memory: 1024, cpu: 0.5, update: {stop: 90s}}}
  notes: [left out logging, left out deploy.mode, left out deploy.resources.limits.pids]
refusals:
  files: {Dockerfile: FROM a, app.py: "", ../.private/key: hunter2}
  volumes: {v: null}
  services:
    a: {image: a, volumes: [/var/run/docker.sock:/s, v:/v, ./a.db:/a.db, ../.private/key:/key], cap_add: [NET_ADMIN]}
    b: {build: {args: {TOKEN: hunter2}}, volumes: [v:/v, .:/app], network_mode: host, ports: [1/udp]}
  gives: {a: {}, b: {}}
  notes:
    - refused volumes /s
    - refused volumes /v
    - refused volumes /a.db
    - refused volumes /key
    - refused volumes /app
    - refused cap_add
    - refused build.args.TOKEN
    - refused network_mode
    - refused ports
