---
# `a`: keys of a service with an image, as text. `files`: other files. `gives`: keys of the result. `errors`: their texts.
scalars:
  a: "environment: {A: 1.10, B: no, C: 22:22, D: True, E: 022, F: '022', G: 1e7, H: 1_000, I: 089, J: 2.0, K: 0x1F}"
  gives:
    environment: {A: "1.1", B: "no", C: "22:22", D: "true", E: "18", F: "022", G: "1e+07", H: "1000", I: "89", J: "2", K: "31"}
variables:
  files: {.env: "S=s\nE=\n"}
  a: |
    command: ["${E:-d}", "${E-d}", "${U:-${S}x}y", "$$S", "${S:+p}${E:+q}${E+r}", "$S.$1$", "${U:-{a}}", "${S:-${U?}}"]
  gives: {command: [d, "", sxy, $S, pr, s.$1$, "{a}", s]}
env-files:
  files:
    .env: "OUTER=o\nPASSED=p\n"
    one.env: |
      # a comment
      export A=1 # another
      B="$A\n\$A\"" # text
      C='$A\n'
      D: x#y
      OUTER
      E="two
      lines"
      F=first
      G=file
      H=$G
      GONE=1
    two.env: "F=second\n"
    raw.env: "R='$A'\n"
  a: |
    env_file: [one.env, two.env, {path: none, required: false}, {path: raw.env, format: raw}]
    environment: [G=own, PASSED, GONE]
  gives:
    environment:
      {A: "1", B: "1\n$A\"", C: $A\n, D: x#y, OUTER: o, E: "two\nlines", F: second, G: own, H: own, PASSED: p, R: "'$A'"}
words:
  a: |
    command: sh -c "a \"b\" && c" '' d\ e'f' \t && ignored
    entrypoint: ""
  gives: {command: [sh, -c, a "b" && c, "", d ef, "\t"], entrypoint: []}
ports:
  a: "ports: [22:22, 80, '127.0.0.1::53/udp', '[::1]:1-2:3-4', {target: 5, published: 6}]"
  gives:
    ports:
      - [22, tcp, "22", ""]
      - [80, tcp, "", ""]
      - [53, udp, "", 127.0.0.1]
      - [3, tcp, "1", "::1"]
      - [4, tcp, "2", "::1"]
      - [5, tcp, "6", ""]
anchors:
  files:
    docker-compose.yml: |
      name: shop
      x-one: &one {image: one, user: one}
      x-two: &two {image: two, hostname: $COMPOSE_PROJECT_NAME}
      services: {a: {user: own, <<: [*one, *two]}}
  gives: {image: one, user: own, hostname: shop}
override:
  a: |
    command: [a, b]
    environment: [A=1, B=1]
    ports: [1]
    expose: [1]
    user: root
    volumes: [./one:/x, /y]
  files:
    docker-compose.yml: "not: read"
    compose.override.yml: |
      services:
        a:
          command: c
          environment: {B: 2}
          ports: [1, 2]
          expose: !override [2]
          user: !reset
          volumes: [./two:/x:ro]
  gives:
    command: [c]
    environment: {A: "1", B: "2"}
    ports: [[1, tcp, "", ""], [2, tcp, "", ""]]
    expose: [[2, tcp, "", ""]]
    user: null
    volumes: {/x: [bind, ./two, /x, true, ""], /y: [volume, "", /y, false, ""]}
extends:
  a: "extends: {file: sub/base.yml, service: b}\nenvironment: {A: 2}"
  files: {sub/base.yml: "services: {b: {extends: c, environment: [A=1, B=1]}, c: {build: app}}"}
  gives: {build: {context: ./sub/app}, environment: {A: "2", B: "1"}}
include:
  files:
    .env: "COMPOSE_FILE=main.yml\nA=outer\n"
    main.yml: "include: [sub/c.yml]"
    sub/.env: "A=inner\nB=inner\n"
    sub/c.yml: "services: {a: {build: ., command: $A $B}}"
  gives: {build: {context: ./sub}, command: [outer, inner]}
profiles:
  files:
    .env: "COMPOSE_PROFILES=one\n"
    compose.yaml: |
      services:
        a: {image: a, profiles: [one], depends_on: {b: {condition: service_started, required: false}}}
        b: {image: b, profiles: [two], env_file: none}
  gives: {depends_on: {}}
all-errors:
  a: "enviroment: {}\nports: [70000]\nuser: ${U:?hunter2}\ncommand: hunter2 ${"
  errors: ["did you mean `environment`", "a.ports: needs ports", "U is required", "a.command: a ${...} is malformed"]
dangling:
  a: "depends_on: [b]\nvolumes: [v:/v]\nenv_file: none"
  errors: ["names `b`", "names `v`", "cannot read none"]
bad-yaml: {a: "user: hunter2: x", errors: ["compose.yaml, line 4: invalid YAML"]}
twice: {a: "image: b", errors: ["line 4: `image` is set twice"]}
bad-env: {a: "", files: {.env: "a hunter2\nB='hunter2"}, errors: [".env, line 1", "line 2: the quote"]}
extends-itself: {a: "extends: a", errors: [circle]}
includes-itself: {files: {compose.yaml: "include: [compose.yaml]"}, errors: [circle]}
first-format: {files: {compose.yaml: "web: {image: a}"}, errors: ["belongs below `services:`"]}
