"""A production environment of 0.6.0 has no destination. It gets backups, loses machines, and then names one."""

import shutil
import subprocess
import time
from functools import partial
from pathlib import Path

import pytest
from labs import backup_lab, lab
from labs.applications import POSTGRES, Application
from labs.ledger import Ledger
from labs.older_release import OlderRelease
from labs.restore_lab import SOURCES

from bootstrap.base import paths
from bootstrap.state.secrets import Secrets
from bootstrap.topology import backup
from bootstrap.topology.draft import LAB_AS_PRODUCTION

pytestmark = [pytest.mark.e2e, pytest.mark.nightly]

NAME, SUBNET = "own-machines", 84
FILES = f"cd {backup.OWN_FOLDER} && find . -type f ! -path '*/locks/*' ! -path './wal/*' | sort"


@pytest.fixture(scope="module")
def env(story):
    def without_destination(document):
        del document["settings"][backup.COMPONENT]
        document["settings"]["utopia-links"] = {"closed": True}  # as in production, which 0.6.0 refuses on containers

    def set_up():
        backup_lab.write(story.folder, NAME, SUBNET, agents=2, change=without_destination)
        Secrets(NAME).path(backup.PASSWORD).unlink()
        story.at_end("machines", partial(made.run, "destroy", "--state", "--yes", NAME))
        OlderRelease("0.6.0").run("bootstrap", "cluster", "--skip", "verify", "--env", made.spec).expect()

    made = backup_lab.BackupLab(story.folder, NAME)
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv(LAB_AS_PRODUCTION, "1")
        story.once("setup", set_up)
        yield made


@pytest.fixture(scope="module")
def app(env):
    return Application(NAME, env.folder / "ledger")


@pytest.fixture(scope="module")
def ledger(story, env, app):
    def deploy():
        url, ca = env.run("plan", "--json").document["pillar"]["console"]["url"], paths.state_path(NAME) / "ca/ca.crt"
        login = ("login", url, "--ca", str(ca), "--user", "operator", "--password-stdin")
        OlderRelease("0.6.0").run("utopia", *login, typed=f"{Secrets(NAME).value('console-operator')}\n").expect()
        shutil.copytree(SOURCES / "ledger", app.folder, dirs_exist_ok=True)
        app.write(databases={"POSTGRES": POSTGRES["DATABASE_URL"]})
        for words in (["deploy"], ["database", "connect", "--", "-c", "CREATE TABLE t (n int PRIMARY KEY)"]):
            OlderRelease("0.6.0").run("utopia", *words, cwd=app.folder).expect()
        return Ledger(f"172.30.{SUBNET}.21", f"ledger.{NAME}.utopia", "postgres")

    return story.once("ledger", deploy)


def containers(env):
    tasks = "docker ps --quiet --filter label=MESOS_TASK_ID"
    return {each for node in ("agent-1", "agent-2") for each in env.on(node, tasks).split()}


def backups(env):
    return [
        each for each in env.run("backup", "--list", "--json").expect().document["backups"] if not each["application"]
    ]


def write_and_archive(env, app, ledger):
    """Write rows that only the archive has, and wait until the agent has its copy of them."""
    with ledger.writing():
        written = time.time()

    def is_archived():
        return (app.document("database backups")["archive"]["saved"] or 0) > written + 2

    lab.wait_for("the archive has the rows", is_archived, within=300, every=5)
    recent = f"cd {backup.OWN_FOLDER} && find snapshots wal/snapshots -type f"
    wanted = set(env.on("admin-1", recent).split())
    lab.wait_for("the second copy", lambda: wanted <= set(env.on("agent-1", recent, check=False).split()), within=60)


def test_the_upgrade_stops_nothing_and_ends_with_a_backup_on_two_machines(env, ledger):
    env.change(lambda document: document.update(production=True))
    before = containers(env)
    with ledger.writing():
        done = env.run("cluster").expect()
    assert containers(env) >= before
    assert (ledger.confirmed.keys(), ledger.missing()) == (ledger.sent.keys(), set())
    assert str(Secrets(NAME).path(backup.PASSWORD)) in done.out and "keep a copy" in done.out
    assert Secrets(NAME).value(backup.PASSWORD) not in done.out + done.err
    (first,) = backups(env)
    assert first["complete"] and "trust/ledger-postgres" in {each["key"] for each in first["streams"]}
    lab.wait_for("equal copies", lambda: env.on("agent-1", FILES) == env.on("admin-1", FILES), within=60)
    assert "kept on admin-1 and agent-1" in str(env.run("status", "--json").expect().document["found"])
    assert env.run("cluster", "--json", "--skip", "verify").expect().document["changes"] == 0


def test_the_first_backup_restores(env):
    assert "the result equals the backup" in env.run("backup", "--rehearse").expect().out


def test_a_new_admin_node_gets_the_backups_and_the_archive_from_the_agent(env, app, ledger):
    write_and_archive(env, app, ledger)
    before = backups(env)
    subprocess.run(["docker", "rm", "--force", "--volumes", lab.container(NAME, "admin-1")], check=True)
    env.run("restore", "--part", "admin", "--yes", NAME).expect()
    assert backups(env) == before
    app.utopia("database connect", "-c", "DROP TABLE t; CREATE TABLE t (n int PRIMARY KEY)")
    app.utopia(f"database restore --at {int(max(ledger.confirmed.values())) + 1} --yes")
    assert not ledger.missing()


def test_the_copy_of_an_agent_restores_the_whole_platform(env, app, ledger):
    write_and_archive(env, app, ledger)
    copy = env.folder / "copy"
    subprocess.run(["docker", "cp", f"{lab.container(NAME, 'agent-1')}:{backup.OWN_FOLDER}", copy], check=True)
    shutil.copy(Secrets(NAME).path(backup.PASSWORD), env.password_file)
    env.run("destroy", "--state", "--yes", NAME).expect()
    Path(env.spec).unlink()
    env.run("restore", "--from", str(copy), "--password-file", str(env.password_file), "--yes", NAME).expect()
    assert not ledger.missing()


def test_a_named_destination_gets_all_backups(env, app, ledger):
    before = backups(env)
    env.password_file.write_text("the operator chooses another password\n")
    env.give_password()
    env.change(lambda document: document["settings"].update({backup.COMPONENT: {"destination": str(env.destination)}}))
    env.run("cluster").expect()
    assert backups(env) == before
    env.run("backup", "--verify", before[0]["name"]).expect()
    for node in ("admin-1", "agent-1"):
        lab.wait_for(f"{node} frees the space", lambda node=node: not env.on(node, FILES), within=120)
    app.utopia("database restore --at latest --yes")
    assert not ledger.missing()
