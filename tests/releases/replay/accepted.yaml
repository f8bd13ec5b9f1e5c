# Each accepted difference between the record of a release and today's code. Any other one fails, and so does a line
# that matches nothing. `changelog` quotes one line of a later release. `…` stands for any text.

# Since 0.6.0

- changelog: "`utopia init && utopia deploy` failed for code that reads a secret key"
  lines: |
    0.4.0 secret key, step 1: files.cart/utopia.yaml.labels.utopia-generate is new: "SECRET_KEY"
    0.5.0 secret key, step 1: files.cart/utopia.yaml.labels.utopia-generate is new: "SECRET_KEY"
    0.5.0 secret key, step 2: status was 3, is 0
    0.5.0 secret key, step 2: platform.…/shop/cart is new: …
    0.5.0 frameworks, …/utopia.yaml.labels.utopia-generate is new: "SECRET_KEY"

- changelog: "`init` writes `edge.https_redirects` for each public application"
  lines: |
    0.4.0 …utopia.yaml.edge.https_redirects was false, is true
    0.5.0 …utopia.yaml.edge.https_redirects was false, is true

- changelog: one slow upload blocked a generated Django or Flask application
  lines: |
    0.5.0 frameworks, step 1: files.api/Dockerfile loses CMD … "exec gunicorn --bind 0.0.0.0:$PORT app:app"]
    0.5.0 frameworks, step 1: files.api/Dockerfile gains CMD … "exec gunicorn --threads 8 --bind 0.0.0.0:$PORT app:app"]

- changelog: the question about files outside `data` stopped scripts at a terminal
  lines: |
    0.5.0 script at a terminal, step 3: status was 2, is 0
    0.5.0 script at a terminal, step 4: status was 2, is 0
    0.5.0 script at a terminal, step 4: platform./shop/cart is new: {"env": {"REGION": "eu"}}
    0.5.0 script at a terminal, step 5: status was 2, is 0
    0.5.0 script at a terminal, step 5: platform./shop/cart is new: {"image": "example/cart:2"}

- changelog: "`job run` succeeded without the input that it was given"
  lines: |
    0.5.0 jobs without exec, step 2: status was 0, is 24
    0.5.0 jobs without exec, step 2: …, is null
    0.5.0 jobs without exec, step 5: status was 0, is 125

- changelog: a Compose project got new names and empty data in a new folder
  lines: |
    0.5.0 compose, step 6: … was …build-2--…
    0.5.0 compose, step 6: ….labels.utopia-project was "build-2", is "build-1"
    0.5.0 compose, step 6: files.build-2/web.utopia.yaml.aliases.db is gone
    0.5.0 compose, step 7: platform.…shop/build-2--… is gone

# Breaks in 0.5.0

- changelog: "`utopia init` for a Compose service that publishes a port, and that another service calls"
  lines: |
    0.4.0 compose with two ports, step 1: files.shop/api.utopia.yaml.private was false, is true
    0.4.0 compose with two ports, step 2: platform.route of /shop/api is gone

- changelog: writes `firewall.ssh_only`, which closes them
  lines: |
    0.4.0 …/cluster.yaml.settings.firewall is new: {"ssh_only": true}

- changelog: "`utopia database` and `forward` with a name that contradicts `-a`"
  lines: |
    0.4.0 wrapper that adds -a, step 2: status was 0, is 2
    0.4.0 wrapper that adds -a, step 2: …, is null
    0.4.0 wrapper that adds -a, step 3: status was 130, is 2
    0.4.0 wrapper that adds -a, step 3: commands was …, is null

- changelog: a change at a terminal that may delete files outside `data`
  lines: |
    0.4.0 script at a terminal, step 6: status was 0, is 2

- changelog: "`utopia init --config .env` with a password in that file"
  lines: |
    0.4.0 env file, step 1: files.cart/utopia.yaml.secrets.MAIL_PASSWORD is new: ""
    0.4.0 env file, step 3: status was 0, is 3
    0.4.0 env file, step 3: platform.…/shop/cart is gone

- changelog: "`memory` that `utopia init` writes for a small application"
  lines: |
    0.4.0 ….memory was 64, is 256
    0.4.0 ….mem was 64, is 256

# Other changes of 0.5.0

- changelog: "`init` writes [what Django, Flask, FastAPI, Express, Next, Vite and Go need]"
  lines: |
    0.4.0 source code, ….FORWARDED_ALLOW_IPS is new: "*"
    0.4.0 source code, step 4: files.api/utopia.yaml.edge.compress was false, is true
    0.4.0 source code, step 4: files.api/utopia.yaml.edge.strict_headers was false, is true
    0.4.0 secret key, ….FLASK_DEBUG is new: "0"
    0.4.0 secret key, step 1: files.cart/utopia.yaml.edge.compress was false, is true
    0.4.0 secret key, step 1: files.cart/utopia.yaml.edge.strict_headers was false, is true

- changelog: A default secret key is replaced by a random one
  lines: |
    0.4.0 secret key, step 1: files.cart/utopia.yaml.secrets.SECRET_KEY is new: ""
    0.4.0 secret key, step 2: platform./shop/cart.secrets was [], is ["<random 2>"]
    0.4.0 secret key, step 2: platform./shop/cart.env.SECRET_KEY is new: {"secret": "SECRET_KEY"}

- changelog: Keys and local databases stay out of their images
  lines: |
    0.4.0 source code, …/.dockerignore gains **/*.sqlite | … | **/.ssh

- changelog: Browsers ask again for their files that have no hash in the name
  lines: |
    0.4.0 source code, step 3: files.site/Dockerfile loses RUN printf '%s\n' > /etc/nginx/nginx.conf … '}'
    0.4.0 source code, step 3: files.site/Dockerfile gains RUN printf …add_header Cache-Control $caching always;… '}'

- changelog: Converted health checks and memory limits are generous
  lines: |
    0.4.0 compose….utopia.yaml.health.failures was 3, is 1000
    0.4.0 compose….utopia.yaml.health.start was 60, is 600

- changelog: A service without a check gets the path that answered in the trial
  lines: |
    0.4.0 compose….utopia.yaml.health.kind was "tcp", is "http"
    0.4.0 compose….utopia.yaml.health.path was "", is "/health"
    0.4.0 compose….checks was ["TCP"], is ["/health"]
    0.4.0 compose, step 3: json.plan.rules.violations[] loses {"rule": "health-check", …

- changelog: services of one network reach each other
  lines: |
    0.4.0 compose with two ports, step 1: files.shop/api.utopia.yaml.uses was [], is ["web"]
    0.4.0 compose with two ports, step 1: files.shop/api.utopia.yaml.callers was [], is ["shop/web"]

- changelog: A [project](docs/develop/deploy.md#projects) owns its applications
  lines: |
    0.4.0 compose, ….labels.utopia-project is new: "build-1"
    0.4.0 compose with two ports, ….labels.utopia-project is new: "shop"

- changelog: "`--json` prints each plan once"
  lines: |
    0.4.0 …: json loses {"second plan": …

- changelog: and name their release, also in `--json`
  lines: |
    0.4.0 …: json.end.undo was "utopia rollback", is "utopia rollback …"

- changelog: Testers get `NAME-canary--TEAM.DOMAIN`
  lines: |
    0.4.0 canary, ….url was "http://cart--canary.localhost", is "http://cart-canary--shop.localhost"

- changelog: left the newer rows missing
  lines: |
    0.4.0 databases, step 6: platform./shop/cart-postgres.env.UTOPIA_UPGRADE is new: …

- changelog: "`init` writes `driver.rename: true` instead of the waiver `host-name`"
  lines: |
    0.4.0 …/cluster.yaml.driver.rename is new: true
    0.4.0 …/cluster.yaml.waivers is gone

- changelog: Let the admin node and the Mesos masters reach the ports 22 and 841 of all nodes
  lines: |
    0.4.0 one host, step 3: json.rules[].from was ["operator"], is ["admin", "mesos-master", "operator"]
    0.4.0 one host, step 3: json.rules[].from_addresses was [], is ["10.20.0.10"]

- changelog: A database is [healthy](docs/develop/databases.md#is-it-healthy) only if a client can commit
  lines: |
    0.4.0 first application, step 4: json.plan.databases[].….health.command was …, is "test -e /dev/shm/database-spared || …
