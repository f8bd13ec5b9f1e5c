# A handler's docstring describes its request. This file has the rest.

# The heading for each module of handlers.
heading about: About the console
heading backups: Data and backups
heading certificates: Certificates
heading company_login: Logins and people
heading config: Config and secrets
heading data: Data and backups
heading projects: Applications
heading databases: Data and backups
heading deployments: Deployments
heading exec: Runs and shells
heading people: Logins and people
heading reading: Applications
heading calls: Calls between applications
heading reminders: About the console
heading robots: Logins and people
heading rules: House rules
heading runs: Runs and shells
heading sets: Deployments
heading previews: Deployments
heading generated_secrets: Config and secrets
heading secrets: Config and secrets
heading waivers: House rules
heading webhooks: Webhooks
heading welcome: Logins and people

# Parameters. `METHOD PATH?NAME` comes before `query NAME`, and `body MODULE.KEY` before `body KEY`.
path code: The last part of an invitation's link.
path container: The `id` of an entry in the list of kept files.
path former: The name of a folder that a restore has set aside.
path host: The name of an agent, or the first host name of a certificate.
path name: The name of the application, account or token.
path preview: The name of a preview, with at most 30 of a-z, 0-9 and single hyphens.
path release: The number of a release. For events, `current` is the one in progress.
path rule: The name of a house rule.
path run: The id of a run.
path set: 16 random hexadecimal digits, chosen by the client. A repeated request starts nothing again.
path ticket: 16 random hexadecimal digits, chosen by the client.
path team: The name of a team.
path version: The rest of the wheel's name, which may be empty.
query id: The `id` of one deployment; the last 50 are known. Without it, the events are those of the release's newest
  deployment, which may be a later `scale` or `restart`.
query after: The number of events that the client has already.
query behind: The length of the last `ahead` that the client got.
query diff: Two releases to compare, such as `41,42`.
query follow: "`1` keeps the stream open for new output."
query grep: >-
  Only lines with this text, in any case. Without `since`, it searches 20,000 candidate lines at most; a `note` then has the
  time where it ended.
query keep_tokens: With `true`, the sender takes over the person's CI tokens, and they stay valid.
query confirmed: With `true`, operators may remove themselves.
query host: Only folders on this host.
query instance: Only lines of this instance.
query may_be_empty: With `true`, the application itself may empty the folders that are reported or empty now.
query of: Only calls from or to these teams and applications, such as `shop,pay/api`.
query only: "`request` declines the request instead."
query process: Only lines of this process.
query release: Only lines of this release.
query preview: Only the preview with this name.
query reveal: "`true` shows values that look like secrets, to the team and to operators."
query since: All lines of so many seconds, instead of the newest 100.
query team: Only applications of this team.
query files: >-
  Add warnings of files outside `data` to `reminders`, for at most 20 of your applications.
  Those in this comma-separated list of TEAM/NAME come first.
query wait: Delay the answer while `behind` clients are ahead, for so many seconds and at most 5.
query why: The reason, for the team.
GET /v1/apps/{team}/{name}/logs?after: The time of the newest line that the client has.
GET /v1/apps/{team}/{name}/runs/{run}/output?after: The `after` of the last document that the client has.
body config: The new value of each variable. `null` removes one.
body file: The text of `utopia.yaml`. `deploy` needs it.
body password: The person's password.
body path: The name of the file, for messages.
body why: The reason, on one line.
body certificates.pem: The certificate, its chain and its key, as PEM.
body company_login.code: The code that the browser shows after `GET /login/company?terminal=CHALLENGE`.
body company_login.verifier: The secret whose S256 hash was `CHALLENGE`.
body deployments.leave: Give up the place.
body deployments.do: The action.
body deployments.base: "`base` of a plan. The request is refused if the application has changed since."
body deployments.image: "For `deploy`: the image, instead of the file's."
body deployments.tag: "For `deploy`: the tag of the image."
body deployments.overwrite: "For `deploy`: undo changes that were made outside `utopia`."
body deployments.rollback: Roll back if the release fails.
body deployments.release: "For `rollback`: the release to return to. Default: the last good one. For a promotion:
  the release that the canary must be"
body deployments.only: "For `rollback`: `image` keeps the present settings."
body deployments.instances: "For `scale`: the new number. Default: that in `utopia.yaml`"
body deployments.process: "For `scale` and `restart`: one process. Default: scale the main one; restart all"
body deployments.to: "For `move` and `restore`: the host. Default: chosen by the console"
body deployments.at: For the restore of a database, a time such as `2026-01-31T13:05:09Z`, or `latest`.
body deployments.of: >-
  For a restore into a new database, the name of the team's database whose saved data it gets. First start the
  request that the plan has in `databases`.
body deployments.backup: "For `restore`: a backup, or a former folder. Default: the newest backup"
body people.name: The name of the account.
body people.teams: The person's teams.
body people.operator: The person may do everything.
body robots.name: The name of the token.
body robots.team: The team whose applications it may change.
body robots.days: Days until it expires.
body robots.actions: What it may do. `preview` without any of the default actions limits all its rights to previews.
body robots.also: "More actions: `config`, `secret`, `job`, `exec`, `backup`, `certificate`."
body rules.text: The text of the file with the rules.
body rules.plan: Only show the effect.
body runs.id: "`manual-` and 8 to 32 hexadecimal digits. The same id never runs twice."
body runs.command: The words of a command.
body runs.input: The command starts when the client has connected to its input, with `run` in the request of `exec`.
body runs.term: "`TERM`, for a command with `input` that gets a terminal."
body runs.job: A job of `utopia.yaml`, instead of `command`.
body runs.timeout: "Seconds for `command`. Default: one hour"
body deployments.expected_apps: "For `deploy` and `remove`: the other applications that you deploy or remove."
body deployments.preview: "For `deploy`: the preview that the file joins. The path then has `NAME-preview--PREVIEW`."
body sets.members: The applications in their order; at most 500 with their databases, and 16 MiB.
body sets.members[].app: "`TEAM/NAME`."
body sets.members[].request: Its `deploy` or `remove`. An only member can also be a `restore` with `of`.
body sets.members[].ticket: A place in `turns`, which the console keeps until this member starts.
body sets.images: The image for each database whose entry in a plan's `databases` has `build`.
body sets.wait: Seconds for which each member waits for other deployments.
body sets.verdict: Start a member only after the watches of those that it waits for.
body databases.force: The host whose copy becomes the primary, although it may lack rows.
body previews.seconds: From now until the platform deletes the preview; at most 30 days.
body deployments.left: "For plans in a row: `capacity.left` of the plan before, or `{}` for the first one. It has the
  free resources of hosts, and the quota that each TEAM/NAME takes."
body deployments.expected_secrets: "For the plan of `deploy`: secrets that you will set before the start."
body deployments.folders: >-
  For `deploy`: the digest of each folder in `files`, by its path in the container. Its image is in `TEAM/NAME/utopia-files`.
body deployments.files: "For `deploy`: the content of each source in `files` of utopia.yaml, in base64."
body runs.entrypoint: "The words before `command`, instead of the image's `ENTRYPOINT`. Default: `entrypoint` of utopia.yaml"
body runs.memory: "MiB for `command`. Default: the application's"
body generated_secrets.places: The secrets that get the same value, such as `web/SECRET_KEY`. One is of the application in the path.
body generated_secrets.previews: Set the value that previews get. The right to open a preview is enough.
body people.keep_tokens: The sender takes over the CI tokens of teams that the person loses, and they stay valid.
body people.confirmed: Lets operators take their own rights away.
body secrets.names: The names of secrets.
body secrets.set: The value of each secret by name, in base64.
body secrets.unset: The names of secrets to remove.
body waivers.until: The last day of the exception in UTC, as YYYY-MM-DD.
body webhooks.url: The address that receives the messages.

# The answer to each request.
GET /health: "`OK`. A console that cannot serve answers 503."
GET /v1/about: >-
  `{"environment", "domain", "production", "version", "wheel", "url", "apps_url", "registry", "scheduler",
  "ingress", "company_login", "projects", "generates_secrets"}`.
GET /utopia{version}.whl: >-
  The wheel of `utopia`. `/utopia.whl` and the names of older versions lead to it. The page `/install` shows its whole
  address.
POST /v1/login: >-
  `{"token", "expires", "person"}`.
POST /v1/login/company: The answer of `POST /v1/login`. The route exists if `/v1/about` has `company_login`.
POST /v1/logout: "`{}`."
GET /v1/me: >-
  `{"name", "teams", "operator"}`.
GET /v1/people: "`people`, each as in `/v1/me` and with `invited_until` and `company`. For operators."
POST /v1/people: >-
  `{"person", "link"}`. For operators. For an account that exists, send its rights or none; other rights get 409.
PUT /v1/people/{name}: >-
  `person`, and the answer of `DELETE /v1/people/{name}`. For operators.
DELETE /v1/people/{name}: >-
  `{"revoked", "tokens", "heir", "invitations"}`: the revoked CI tokens, those that now belong to `heir`, and the people whose
  links have ended. For operators. The last operator gets 409, and a change of one's own rights gets 428 unless it is `confirmed`.
POST /v1/welcome/{code}: The answer of `POST /v1/login`. Browsers use `/welcome/CODE`.
GET /v1/reminders: >-
  `{"tokens": [{"team", "name", "expires", "renewal"}], "orphans": [{"team", "name", "by"}],
  "set_aside": {"at", "folders", "unanswered"}, "problem"}`. If there is a
  `problem`, `set_aside` is the last measurement, or `null`. This request also accepts the password of `operator` as a Basic login.
GET /v1/tokens: >-
  `{"tokens"}`. A token has `orphan` if it is valid although its owner, `by`, has left the team.
POST /v1/tokens: >-
  `{"token", "expires", "scope"}`. The scope is `team` or `previews`.
DELETE /v1/tokens/{team}/{name}: "`{}`."
GET /v1/certificates: >-
  `{"certificates"}`.
POST /v1/certificates/{team}: The certificate, with its `name` and `team`.
DELETE /v1/certificates/{team}/{host}: >-
  `{"name", "team"}`.
POST /v1/renewals/{host}: >-
  `{"name", "failure"}`. `failure` is `null`, or the `{"error", "failures", "again"}` that delays the order.
  409 if ACME does not serve the name.
GET /v1/webhooks/{team}: >-
  `{"environment", "team", "allowed", "webhook"}`. `webhook` is `null` or `{"receiver", "allowed", "by", "at", "delivered",
  "waiting", "failure": {"at", "reason", "text", "dropped"}}`.
PUT /v1/webhooks/{team}: The answer of `GET`. 422 for a wrong address, 409 while notifications are off.
DELETE /v1/webhooks/{team}: The answer of `GET`.
POST /v1/webhooks/{team}/test: The answer of `GET`, or 424 with the cause.
POST /v1/apps/{team}/{name}/plan: >-
  The plan, which also shows whether the release fits on the hosts. Nothing is changed. Only the team may send a file.
  `deletes_files` is true if it ends an instance that has lasting files outside `data`.
  `may_delete_files` is true if a host did not list them in time; `Prefer: wait=25` gives it longer.
  `stores` is true if only `discard` differs: a start stores it in the live release, and replaces no instance.
  `needs_person` has `lines` and `next` of an error if those files are a database or uploads: do not start such a plan unattended.
  For a `restore` with `of`, `set` is the set that is about to start the same restore.
POST /v1/apps/{team}/{name}/deployments: >-
  The plan. 409 while another deployment is in progress, with its person, release and time.
  Requests with the same header `Idempotency-Key` start at most one deployment, and the later ones get only its `app`, `release` and `id`.
GET /v1/apps/{team}/{name}/deployments/{release}/events: >-
  A stream of events, also after the deployment's end. The release `current` is the one in progress.
DELETE /v1/apps/{team}/{name}/deployments/current: The deployment that is being stopped.
DELETE /v1/apps/{team}/{name}/deployments/{release}: >-
  The deployment that is being stopped, or `{"release", "result"}`. 409 if the release went live, or was not rolled back.
POST /v1/apps/{team}/{name}/deployments/current/promote: The deployment, with its `canary`.
POST /v1/apps/{team}/{name}/turns/{ticket}: >-
  Takes or renews a place among the clients that wait to deploy. `ahead` lists who comes first.
  A place expires within 30 s, or with `leave`.
GET /v1/apps: "`apps`, each with its number of healthy instances, release and `problem`.
  `cpu_used` has the cores of the last 5 minutes, if they are known.
  `exits` (`count`, `seconds`, `last`) is present if its instances keep exiting with status 0."
GET /v1/apps/{team}/{name}: >-
  The application, with requests, CPU and memory of the last 5 minutes. `application` has its live settings. It and each of its
  `processes` can have `exits`, as in the list.
GET /v1/apps/{team}/{name}/why: What is wrong, and what to do next. `notes` names the last release if it was rolled back.
GET /v1/apps/{team}/{name}/releases: >-
  The last 100 `releases`. `current` marks the one that should run, and `serving` those with a healthy instance.
  `no_rollback` is why a rollback would be refused, or an empty
  text. With `diff`: `{"changes"}`.
GET /v1/apps/{team}/{name}/releases/{release}/verdict: >-
  A stream that ends with the verdict. Request it if the `end` of the deployment has `watch`.
  `exits` has the number of exits with status 0 by process, if there were any.
GET /v1/apps/{team}/{name}/logs: A stream of log lines, marks and notes.
GET /v1/calls: >-
  The environment's `mode`, the `silent` hosts, the `calls` in `uses`, and the `refused` ones, each with `text` and `next`.
PUT /v1/sets/{set}: >-
  The last line is the accepted set, as with `GET`, or `{"error"}`. Without either, repeat the request.
  The console adds the databases of the members. With `password: TEAM/NAME`, it restarts that database and its users.
  For a `restore`, it first deploys the new database without an instance.
GET /v1/sets/{set}: >-
  Lines of `{"id", "by", "at", "waiting", "stopped_by", "end": {"status", "error"}, "members": [{"app", "do", "user",
  "result", "started", "release", "id"}]}`. A database has its application as `user`. The result is `not started`,
  `running`, `watched`, `deployed`, `removed`, `unchanged`, `failed`, `continues` for a waiting canary, or `unknown`.
  A started member has ordinary events. The last 200 reports are kept.
DELETE /v1/sets/{set}: The set before the stop.
GET /v1/previews: >-
  `{"previews": [{"team", "name", "by", "at", "until", "state", "problem", "apps": [{"app", "url", "state"}]}]}`.
PUT /v1/previews/{team}/{preview}: "`{}`. Status 409 if the team is at its limit, or the preview is being deleted."
DELETE /v1/previews/{team}/{preview}: >-
  `{"existed"}`.
GET /v1/apps/{team}/{name}/project: >-
  `{"project", "application"}`. `application` has the last settings, or is null if the name is free.
GET /v1/databases: >-
  `{"databases": [{"app", "engine", "version", "state", "host", "users"}], "backups"}`.
POST /v1/apps/{team}/{name}/switch: >-
  `{"app", "primary"}`, with the member that will be the primary. `health.pair` in `GET /v1/databases` shows when it is.
GET /v1/data: >-
  `{"folders": [{"app", "host", "bytes", "state"}], "unanswered": [{"host", "reason"}]}`. `former` lists the folders that
  restores have set aside, with a `name`.
GET /v1/apps/{team}/{name}/data: The answer of `GET /v1/data`, for one application.
GET /v1/apps/{team}/{name}/data/kept: >-
  `{"app", "kept": [{"id", "instance", "task", "host", "ended", "until", "kinds", "files", "bytes", "problem"}],
  "unanswered": [{"host", "reason"}]}`, the newest first. `problem` says why files are missing.
GET /v1/apps/{team}/{name}/data/kept/{host}/{container}: A tar archive with as many files as the list has in `files`.
POST /v1/apps/{team}/{name}/data/accept: >-
  `{"app", "host", "accepted"}`. `accepted` is false if the host reports no lost folder.
DELETE /v1/apps/{team}/{name}/data/{host}: >-
  `{"app", "host", "finished"}`. `finished` is false while the host still frees the disk space. 409 while the folder is in
  use.
DELETE /v1/apps/{team}/{name}/data/{host}/{former}: >-
  `{"app", "host", "finished"}`.
GET /v1/apps/{team}/{name}/backups: >-
  `{"backups": [{"name", "at", "kind", "by", "host", "bytes", "sha256", "command", "changed"}]}`, the newest first. One
  without data has `problem` and the command's `output` instead of the last six. If a database's archive has taken
  backups by itself, they are in `bases`.
POST /v1/apps/{team}/{name}/backups: >-
  A stream of `{"progress"}` that ends with `{"backup"}` or `{"error"}`. The backup continues without the client.
GET /v1/apps/{team}/{name}/config: "`variables`, each with `name`, `source`, `value` and `next`; `revision`, `next_revision` and `notes`."
PATCH /v1/apps/{team}/{name}/config: >-
  The stored change. To apply a change at once, start a deployment with `"do": "config"` instead.
GET /v1/apps/{team}/{name}/config/history: >-
  `{"history", "hidden"}`.
GET /v1/apps/{team}/{name}/secrets: >-
  `secrets`, each with `name`, `revision`, `by`, `at`, `used`, `file` and `older`; `missing`. `live` is the revision for new
  instances, and `kept` has all stored ones. `state` is that of the newest, and `release` has tried it. `followers` are
  applications that get the newest without a release. `reminders` warn of jobs that get a former value.
GET /v1/apps/{team}/{name}/secrets/previews: "`secrets`, each with `name`, `revision`, `by`, `at` and `followers`."
PATCH /v1/apps/{team}/{name}/secrets/previews: The answer of `GET`, after the change.
POST /v1/apps/{team}/{name}/secrets/forget: The list of secrets, after the deletion of former values.
POST /v1/apps/{team}/{name}/secrets/revert: The list of secrets, after the deletion of values that are newer than the live ones.
POST /v1/apps/{team}/{name}/secrets/generate: >-
  `{"generated"}`, which is false if one of the secrets has a value. The right to deploy is enough.
PATCH /v1/apps/{team}/{name}/secrets: The answer of `GET`, after the change.
GET /v1/apps/{team}/{name}/runs:
  "`jobs` with `next` and `last`, and `runs`, the newest first. `reminders` warn of jobs that get a former value of a secret."
POST /v1/apps/{team}/{name}/runs: The run, with `warnings`.
GET /v1/apps/{team}/{name}/runs/{run}: The run.
DELETE /v1/apps/{team}/{name}/runs/{run}: The run, which is being stopped.
GET /v1/apps/{team}/{name}/runs/{run}/output: >-
  A stream, which `utopia job run --json` prints. `{"run"}` is a new state. `{"stream", "data", "after"}` has output in
  base64, and the position after it. `{"note", "after"}` is a remark for people. `{"end", "exact"}` has the finished run;
  `exact` is false if output was missing, or came from the log index.
GET /v1/apps/{team}/{name}/exec: A WebSocket with the binary messages of `utopia exec`.
GET /v1/apps/{team}/{name}/forward: A WebSocket with the binary messages of `utopia forward`.
GET /v1/rules: >-
  `{"environment", "production", "domains", "registries", "revision", "by", "at", "text", "exceptions"}`.
POST /v1/rules: The effect on applications, and `published`. Without `plan`, also `revision` and `changed`. For operators.
GET /v1/quotas: >-
  `{"teams": [{"team", "quota"}]}`.
GET /v1/exceptions: >-
  `{"exceptions"}`.
POST /v1/apps/{team}/{name}/exceptions/{rule}/request: The request. For the team.
POST /v1/apps/{team}/{name}/exceptions/{rule}: The exception, with `warnings`. For operators.
DELETE /v1/apps/{team}/{name}/exceptions/{rule}: >-
  `{"removed"}`. For operators.
