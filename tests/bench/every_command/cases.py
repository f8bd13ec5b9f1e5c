"""List the commands and pages that the product has, and say how each one is timed.

A scene is a list of lines that run in order. Each line is a row of the table, unless it starts with `-`.
`< FILE` gives a command its input. `{NAME}` is in VALUES, or comes from `site.running`.
A scene runs in the folder of its name, if the input has one.
"""

from __future__ import annotations

import argparse
from collections.abc import Iterator

from stand_ins.small_console import small_console

import bootstrap.cli
import utopia.cli
from services.console import server

SCENES = {
    "operator": """
        bootstrap validate --env prod
        bootstrap plan --env prod
        bootstrap nodes --env prod
        bootstrap firewall --env prod
        bootstrap artifacts list --env prod
        bootstrap artifacts verify zookeeper
        bootstrap rotate --list --env prod
        bootstrap rotate all --plan --env prod
        bootstrap env list
        bootstrap env show prod
        bootstrap env diff staging prod
        bootstrap env promote staging prod
        bootstrap vagrant --env boxes
        bootstrap role ledger
        bootstrap scenario motd --env prod
        bootstrap completion bash""",
    "source": """
        utopia init --yes --no-trial --offline -a shop/new
        utopia validate
        utopia completion bash""",
    "reading": """
        utopia login {url} --ca tls --token-stdin < token
        utopia status
        utopia status --all
        utopia why
        utopia logs --since 1h
        utopia calls --all
        utopia releases
        utopia releases --diff 1 2""",
    "releases": """
        utopia plan --tag 2
        utopia deploy --tag 2
        utopia rollback --yes
        utopia restart
        utopia scale 1
        - utopia scale {instances}""",
    "canary": """
        - utopia deploy -f canary.yaml
        - utopia deploy -f canary.yaml --tag 2
        GET /apps/{team}/canary/stop
        GET /apps/{team}/canary/promote
        utopia promote -f canary.yaml
        utopia remove --yes -f canary.yaml""",
    "config": """
        utopia config import variables
        utopia config set COLOUR=red
        utopia config list
        utopia config get COLOUR
        utopia config unset COLOUR
        utopia config history
        utopia config redo 2""",
    "secrets": """
        utopia secret import ../variables --yes
        - utopia deploy
        utopia secret set KEY_0 --yes < ../token
        utopia secret list
        utopia secret revert KEY_0 --yes
        utopia secret forget KEY_0 --yes
        - utopia secret set OTHER --yes < ../token
        utopia secret unset OTHER --yes""",
    "jobs": """
        utopia job run -- report
        utopia job list --all
        utopia job logs
        - utopia job run --detach -- wait
        utopia job stop""",
    "previews": """
        utopia preview other
        utopia preview --list
        utopia preview other --end --yes""",
    "teams": """
        utopia certificate add certificate
        utopia certificate list
        utopia certificate remove cart.corp.example --yes
        utopia webhook set < webhook
        utopia webhook show
        utopia webhook test
        utopia webhook remove""",
    "data": """
        utopia data list --all
        utopia data backup -a shop/files
        utopia data backups -a shop/files
        utopia data restore --yes -a shop/files
        utopia data move --to agent-02 --yes -a shop/files
        utopia data accept -a shop/files
        utopia data remove --host agent-01 --yes -a shop/files""",
    "databases": """
        utopia database list
        utopia database password shop/db --yes
        - utopia scale 0 -a shop/db
        utopia database backup shop/db
        - utopia scale 1 -a shop/db
        utopia database backups shop/db
        utopia database restore shop/db --yes
        utopia database move shop/db --to agent-02 --yes
        utopia database accept shop/db --yes
        utopia database upgrade shop/db --yes
        utopia database remove shop/db --yes""",
    "people": """
        utopia admin people add ann --team shop
        utopia admin people list
        utopia admin people change ann --team bank --yes
        utopia admin people remove ann --yes
        utopia admin tokens add ci --team shop
        utopia admin tokens list
        utopia admin tokens remove ci --team shop""",
    "rules": """
        utopia admin rules push rules
        utopia rules
        utopia rules ask owner-named --until {soon} --why test
        utopia admin waive list
        utopia admin waive decline shop/cart owner-named --why test
        utopia admin waive grant shop/cart owner-named --until {soon} --why test
        utopia admin waive revoke shop/cart owner-named --why test""",
    "sets": """
        utopia validate --all
        utopia plan --all
        utopia deploy --all
        utopia remove --all --yes""",
}
# These need machines, containers, downloads or a CA. Each runs in a benchmark, or in a story of tests/.
# `make test-times` shows the time of a story's steps.
ELSEWHERE = {
    "bench/bench_cluster.py": ("bootstrap", "cluster, verify, destroy, artifacts fetch"),
    "bench/bench_one_node.py": ("bootstrap", "diff"),
    "bench/bench_status.py": ("bootstrap", "status"),
    "bench/bench_restore.py": ("bootstrap", "backup, restore"),
    "bench/bench_standby.py": ("utopia", "database switch"),
    "e2e/hosts/test_installed.py": ("bootstrap", "artifacts mirror, artifacts import, artifacts tools"),
    "e2e/hosts/test_laptop.py": ("bootstrap", "init, ssh, tunnel"),
    "e2e/cluster/test_preflight.py": ("bootstrap", "preflight"),
    "e2e/backup/test_backup.py": ("bootstrap", "diagnose"),
    "e2e/faults/test_damaged_stores.py": ("bootstrap", "recovery"),
    "e2e/operations/test_nodes.py": ("bootstrap", "node drain, node resume, node reboot, node remove, node replace"),
    "e2e/operations/test_operators.py": ("bootstrap", "lock, state"),
    "e2e/operations/test_uninstall.py": ("bootstrap", "uninstall"),
    "e2e/operations/test_updates.py": ("bootstrap", "upgrade"),
    "e2e/applications/test_exec.py": ("utopia", "exec, forward"),
    "e2e/data/test_databases.py": ("utopia", "database connect, database export, database import"),
    "e2e/data/test_mixed.py": ("utopia", "data rescue"),
    "e2e/production/test_moves.py": ("utopia", "database build"),
    "services/router/test_certificate_commands.py": ("utopia", "certificate renew"),
    "services/utopia/test_local_databases.py": ("utopia", "run"),
}
STATUSES = {"utopia calls --all": 14}  # simulated hosts do not report their calls
OFFLINE = ("operator", "source")  # these scenes need no platform
# What the routes of pages name. A token is called cart too.
VALUES = {"team": "shop", "name": "cart", "release": "2", "do": "scale", "host": "agent-01", "preview": "pr-0"}
VALUES |= {"file": "style.css", "page": "develop/deploy", "run": "manual-00000000"}
_QUERIES = {
    "/apps/{team}/{name}/changes": "?from=1&to=2",
    "/apps/{team}/{name}/{do}": "?instances=3",
    "/logs": "?app=shop/cart",
    "/logs/lines": "?app=shop/cart",
    "/docs": "?q=deploy",
}


def commands() -> list[str]:
    """Return the words of every command of both tools."""
    parsers = {f"utopia {name}": utopia.cli.parser_of(name) for name in utopia.cli.command_names()}
    parsers |= {f"bootstrap {name}": parser for name, parser in bootstrap.cli.parsers()[1].items()}
    return [each for name, parser in parsers.items() for each in _below(name, parser)]


def _below(name: str, parser: argparse.ArgumentParser) -> Iterator[str]:
    action = next((each for each in parser._actions if each.choices and not each.option_strings), None)
    if isinstance(action, argparse._SubParsersAction):
        yield from () if action.required else (name,)
        for word, inner in action.choices.items():
            yield from _below(f"{name} {word}", inner)
    elif action and action.dest == "action":
        yield from (f"{name} {word}" for word in action.choices or ())
    else:
        yield name


def pages() -> list[str]:
    """Return the route of every page of the dashboard."""
    modules = {module.__name__ for module in server.PAGES}
    routes = server.application(small_console()).router.routes()
    return [each.resource.canonical for each in routes if each.method == "GET" and each.handler.__module__ in modules]


def scenes() -> dict[str, list[str]]:
    """Return the lines of each scene. The first scene has the pages that no other one has."""
    written = {name: [line.strip() for line in text.strip().splitlines()] for name, text in SCENES.items()}
    others = [each for each in pages() if f"GET {each}".replace("{name}", "canary") not in written["canary"]]
    visits = [f"GET {each}{_QUERIES.get(each, '')}".replace("/people/{name}", "/people/dev-0") for each in others]
    return {"pages": visits, **written}
