# Each setting of utopia.yaml. Defaults and ranges come from the reader. End with "Default: ..." if one needs words.
name: "The name of the application: a-z, 0-9 and `-`, at most 63 characters. Its full name is TEAM/NAME."
team: The team that owns the application.
project: >-
  Makes `name`, and the names in `uses`, `aliases` and `databases`, local to this project: `db` of `blog` is
  TEAM/blog-db. Adding or changing it describes a new application. See docs/develop/deploy.md.
owner: A contact for problems with the application.
image: "The image, such as `registry.example.com/shop/cart:1.5.0`. Not with `build`. Default: built from the Dockerfile"
command: "A text or a list of words. It replaces the image's `CMD`. See docs/develop/containers.md. Default: that of the image"
entrypoint: >-
  The program that gets `command` as arguments. It replaces the image's `ENTRYPOINT` and `CMD`; `[]` runs `command`
  itself. Default: that of the image
user: "`USER` or `USER:GROUP`, as names in the image or as numbers. Default: that of the image"
hostname: "The container's name for itself; it is no route. Default: `name` with `data`, otherwise a random one"
files: >-
  Read-only files by their path in the container, 128 KiB in all. `/etc/app.conf: app.conf` is short for `source`. See
  docs/develop/containers.md.
files.NAME.source: A file in the folder of `utopia.yaml`, or below it.
files.NAME.owner: "`USER` or `USER:GROUP`, also of missing parent folders. Default: the container's user"
files.NAME.mode: "Octal permissions. Default: `0444`"
port: The port that the application listens on. Without one, it is a worker and has no host name.
ports: "More ports by name, such as `{metrics: 9000, dns: 53/udp}`. Applications that use this one reach them, too."
cpu: Cores for each instance, and never more. Without this line, the default is reserved, and idle cores are used too.
memory: MiB for each instance. One that uses more is killed.
disk: MiB for files. An instance that uses more is stopped. 0 reserves nothing and allows 10 GB.
instances: How many run. `utopia scale` overrides this until you change this line.
data: >-
  A folder of the container that stays on one host, or a list of them. It allows one instance, and no `processes`. See
  docs/develop/data.md.
routes: "A list of host names, also with a path or `*.`. See docs/develop/routes.md. Default: `NAME.DOMAIN`"
routes[].route: The host name, path or wildcard of a route with options.
routes[].port: "A name or number from `ports`. Default: `port`"
routes[].http2: Speak only HTTP/2 to that port.
routes[].strip: Remove the route's path from each request.
routes[].redirect: Redirect to this host name.
tcp: A port of the edges that leads to `port`, for other protocols than HTTP. With it, `routes` has no default.
uses: The applications that this one calls, such as `[db, pay/invoices]`. Their host names are `db` and `invoices.pay`.
aliases: "More host names for entries of `uses`, such as `{my_db: db}`."
callers: The other teams and their applications that may use this one, such as `[pay, ads/banner]`.
private: Only other applications reach it. Not with `routes`, `tcp` or `edge`.
config: >-
  Environment variables, such as `{CURRENCY: EUR}`. Your team and operators can read them, so passwords belong in `secrets`.
  Set `PATH`, `LD_...` and `OPENSSL_...` with `ENV` in the Dockerfile: here, programs outside the container would read them,
  too.
labels: >-
  Your own labels, such as `{cost-centre: "4711"}`. `utopia-generate` names the secrets to which `deploy` gives a random
  value if the environment lacks them.
environments: >-
  The differences of each environment, such as `{prod: {instances: 3}}`. Mappings are merged, and an empty value removes a
  setting. `name` and `team` cannot differ. Previews use only the entry `preview`.

secrets: "The names of secrets, never their values: `[PASSWORD, {TLS_KEY: {file: /run/secrets/key.pem}}]`. See docs/develop/config.md."
secrets.NAME.file: The path in the container, for a secret that is a file instead of a variable.
secrets.NAME.owner: "`USER` or `USER:GROUP`, also of missing parent folders. Default: the container's user with `mode`, otherwise root"
secrets.NAME.mode: "Octal permissions. Default: `0400` with `owner`, otherwise `0444`"
secrets[].NAME.file: The same in a list of secrets.
secrets[].NAME.owner: The same in a list of secrets.
secrets[].NAME.mode: The same in a list of secrets.

build: "How the image is built. Paths start at the folder of `utopia.yaml`. `build: FOLDER` is short for `context`."
build.context: The folder whose files the build can use, or the URL of a Git repository.
build.dockerfile: "The path of the Dockerfile. Default: `Dockerfile` in the context, or next to this file"
build.target: "The stage to build. Default: the last one"
build.args: Values for the Dockerfile's `ARG` lines, by name.
build.secrets: Secrets of the build by name, each with either `env` or `file`.
build.secrets.NAME.env: The variable of the building machine that has the value.
build.secrets.NAME.file: The file of the building machine that has the value.

health: "How an instance is checked: by one of `path`, `tcp` and `command`. `health: /health` is short for `path`."
health.path: The path of an HTTP request to `port`.
health.tcp: "Only check that `port` accepts connections. Default: `true` without another check"
health.command: A command that runs in the instance, and must exit with 0.
health.every: The time between two checks.
health.failures: Failures in a row; one more replaces the instance. With `command`, the last of them does.
health.start: The time allowed for startup.

autoscale: Let the number of instances follow the load. It needs `cpu` or `requests`. See docs/develop/containers.md.
autoscale.min: The lowest number of instances, and the first.
autoscale.max: The highest number.
autoscale.cpu: "The target for each instance as a share of the setting `cpu`, such as `70%`. At most `90%`."
autoscale.requests: "The target for each instance in requests a second through the edges, such as `50/s`."
autoscale.down_after: Stop instances only after this time of lower load.
processes.NAME.autoscale: Let the number of instances follow their use of CPU.

place: Which hosts run the instances.
place.apart: At most one instance per `host`, per `rack`, or per value of any other attribute of hosts.
place.only: "Attributes that a host must have, such as `{zone: a}`."

update: How a release replaces the previous one. See docs/develop/deploy.md.
update.extra: "New instances to start before old ones stop. Default: one first, then several at once"
update.patience: Roll back after this time without progress.
update.stop: The time to shut down after the stop signal.
update.canary: "Try a release with this share of the requests first, up to `50%`. `0%` gives blue/green."
update.promote: "`auto`, or `manual` to wait for `utopia promote`. Default: `auto`, but `manual` with a share of 0"
update.compare: Compare a canary with the old release for at least this time.
update.watch: For this time after "live", a crash or failing requests still roll back. 0 turns this off.

edge: How the edges treat requests, on all routes. Only `allow` also holds for `tcp`. See docs/develop/routes.md.
edge.https_only: Redirect HTTP to HTTPS.
edge.timeout: "The longest wait for the answer, and between two parts of it. Default: that of the edges"
edge.allow: "The IPv4 addresses and networks that may connect. Default: all"
edge.http2: Speak only HTTP/2 to `port`, without TLS, as gRPC needs.
edge.sticky: Keep each visitor on one instance, and on one side of a canary.
edge.compress: Compress HTML, CSS, JavaScript, JSON and similar answers with gzip.
edge.strict_headers: Replace all forwarding headers that a client sends, such as `X-Forwarded-For`. Set it if your server trusts them.
edge.maintenance: Answer all requests with status 503 and the maintenance page.
edge.maintenance_page: "What `maintenance` shows. A text is short for `text`. Default: a plain page"
edge.maintenance_page.text: The text on the plain page, up to 1000 characters.
edge.maintenance_page.file: An HTML file in the application's folder, up to 8 KiB, instead of the plain page.

release: "A command that runs once before new instances start. `release: ./migrate` is short for `command`. See docs/develop/jobs.md."
release.command: A text or a list of words.
release.timeout: The time limit, from the start of the command.
release.memory: "MiB for the command. Default: the application's"

jobs: Commands that run on a schedule, by name. See docs/develop/jobs.md.
jobs.NAME.command: A text or a list of words.
jobs.NAME.schedule: >-
  Minute, hour, day, month and weekday, as in cron: `"0 3 * * *"`. Or `"@hourly"`, `"@daily"`, `"@weekly"`, `"@monthly"` or `"@yearly"`.
jobs.NAME.timezone: The time zone of the schedule, such as `Europe/Berlin`.
jobs.NAME.timeout: The time limit of each attempt.
jobs.NAME.retries: Further attempts after a failure.
jobs.NAME.overlap: Start even if the previous run has not ended. Otherwise the new run is skipped.
jobs.NAME.cpu: "Cores for a run. Default: the application's"
jobs.NAME.memory: "MiB for a run. Default: the application's"

# Other settings of a process have the description of the application's.
processes: "Workers with the same image, by name. `mail: ./send-mail` is short for `command`. Not with `data`. See docs/develop/jobs.md."
processes.NAME.command: A text or a list of words.
processes.NAME.cpu: "Cores for each instance. Default: the application's"
processes.NAME.memory: "MiB for each instance. Default: the application's"
processes.NAME.health: "How an instance is checked. A text is short for `command`. Default: no check"
processes.NAME.health.path: Rejected here, because a worker has no port.
processes.NAME.update.extra: "With 0, an old instance has stopped before a new one starts. Default: the application's"
processes.NAME.update.patience: "Roll back after this time without progress. Default: the application's"
processes.NAME.health.tcp: Without effect here, because a worker has no port.

databases: "By the variable that gets the URL. `DATABASE_URL: postgres` is short for `engine`. See docs/develop/databases.md."
databases.NAME.engine: "`postgres`, `mariadb` or `redis`."
databases.NAME.name: "Its host name. Applications of a team that write the same one share it. Default: `APPLICATION-ENGINE`"
databases.NAME.version: "15 or 17, 10.11 or 11.8, 7 or 8. Default: its present one, at first that of the platform's Debian"
databases.NAME.memory: >-
  MiB, at least 128 for PostgreSQL, 384 for MariaDB and 64 for Redis. A change restarts it.
  Default: its present limit, at first 256, 512 or 128
databases.NAME.cpu: "Cores. Default: its present limit, at first none"
databases.NAME.scheme: "The start of its URLs, such as `mysql+pymysql`. Default: `postgresql`, `mysql` or `redis`"
databases.NAME.variables: More variables. Each gets `host`, `port`, `user`, `password`, `name` or `jdbc`.
databases.NAME.further: >-
  Up to 10 more databases on this PostgreSQL or MariaDB, by the variable that gets the URL: `{QUEUE_URL: queue}`.
databases.NAME.extensions: "For PostgreSQL: `postgis`, or `vector`, which needs version 17."
databases.NAME.sort: >-
  The language by which PostgreSQL sorts text, such as `en` or `de-AT`. Existing data needs an export and an import.
  Default: its present order, at first that of the bytes
databases.NAME.evict: >-
  Whether a full Redis deletes keys that have an expiry. Default: its present choice, at first `true`

backup: >-
  A command that runs in the instance before each backup of `data`. `backup: ./write-dump` is short for `command`. See
  docs/develop/data.md.
backup.command: A text or a list of words.
backup.timeout: After this time, the command and its children are stopped. At most `1h`.
backup.folder: >-
  The full path of a folder inside `data`. Only its content is saved, and becomes the content of `data` in a restore.
  Default: all of `data`

release.entrypoint: "As at the top of the file; `[]` runs the command itself. Default: the application's"
release.config: Variables that add to those of the application, or replace them.
release.update: Differences from the application's `update`.
release.update.stop: "The time to shut down after the stop signal. Default: the application's"
jobs.NAME.entrypoint: "As at the top of the file; `[]` runs the command itself. Default: the application's"
jobs.NAME.config: Variables that add to those of the application, or replace them.
jobs.NAME.update: Differences from the application's `update`.
jobs.NAME.update.stop: "The time to shut down after the stop signal. Default: the application's"
processes.NAME.entrypoint: "As at the top of the file; `[]` runs the command itself. Default: the application's"
processes.NAME.config: Variables that add to those of the application, or replace them.
processes.NAME.update: Differences from the application's `update`.
processes.NAME.update.stop: "The time to shut down after the stop signal. Default: the application's"
