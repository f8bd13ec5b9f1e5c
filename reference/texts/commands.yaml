# What the reference adds to `--help`. The key is a command, or a command and one of its arguments.
# An argument without a help text needs an entry here, for its command or for one above it.
bootstrap artifacts: See docs/operate/network.md.
bootstrap backup: >-
  In an environment without backups, and with `--only elasticsearch`, it works on snapshots of the log index. See docs/operate/backup.md.
bootstrap cluster: See docs/operate/changes.md.
bootstrap completion SHELL: Your shell.
bootstrap destroy: It finds them by their label and touches nothing else.
bootstrap diff: It changes nothing. See docs/operate/changes.md.
bootstrap env: "`promote` keeps the file's comments. See docs/operate/environments.md."
bootstrap init: >-
  Without `--host`, the four groups, `--domain` and `--user` are required. With
  `--json`, it asks nothing. It connects to nothing, writes only a valid file, and never overwrites one. See
  docs/start/own-machines.md.
bootstrap init --host: >-
  It joins all four groups. The user is then `root` and the domain `NAME.internal`, unless you give others. A value with `=`
  means `--host-key`.
bootstrap init --lab: It also writes small limits.
bootstrap init --network: Required if there is no such network.
bootstrap init --provider: If `init` asks questions, it also asks for the log shipper.
bootstrap init --host-key: Also for jump hosts.
bootstrap node: Instances start elsewhere first. See docs/operate/nodes.md.
bootstrap restore: Without `--part` or `--only`, it restores the whole platform if that has backups. See docs/operate/backup.md.
bootstrap ssh: It verifies the host key.
bootstrap ssh NODE: The name of the node.
bootstrap status: It answers within 3 seconds, or 10 if a service is late.
bootstrap upgrade: It also refreshes the base image.
bootstrap vagrant: You do not need to call it.

utopia admin people NAME: The name of the account.
utopia admin rules FILE: The file with rules and quotas.
utopia admin tokens --team: The team that the token belongs to.
utopia admin tokens NAME: The name of the token.
utopia admin waive TEAM/NAME: The application.
utopia RULE: The name of a house rule, as `utopia rules` shows it.
utopia certificate: See docs/develop/routes.md.
utopia completion SHELL: Your shell.
utopia config: See docs/develop/config.md.
utopia config NAME: The name of a variable.
utopia config NAME=VALUE: A variable with its new value.
utopia data: See docs/develop/data.md.
utopia data list: It includes those of removed applications.
utopia data move: Without a terminal, it needs `--yes`.
utopia data restore: The replaced folder stays. Without a terminal, it needs `--yes`.
utopia deploy: See docs/develop/deploy.md.
utopia deploy --no-verdict: It also waits with `--json`.
utopia deploy --wait: Without it, CI gets exit status 15.
utopia init --from: "`routes` are not copied. `-a` names the copy, which needs its own `tcp` port."
utopia job: See docs/develop/jobs.md.
utopia login --user: This also works beside a company login.
utopia releases: It marks the current release.
utopia remove: It warns if others name the application in `uses`. Its `data` stays on its host. Without a terminal, it needs `--yes`.
utopia rollback: The number of instances stays.
utopia secret: See docs/develop/config.md.
utopia secret NAME: The name of a secret.
utopia validate: It warns about settings without an effect.
