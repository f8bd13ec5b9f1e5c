"""`utopia database restore` with the real console, scheduler, agents, backup service and restic.

Containers are simulated, so the tests write the files of each database.
"""

from __future__ import annotations

import json
import re
import shutil
import signal
import time
from contextlib import contextmanager, nullcontext
from functools import partial
from pathlib import Path

import pytest
from harness.free_ports import free_port
from harness.waiting import eventually
from labs import backup_data
from labs.backup_site import Site
from labs.console_lab import HEALTHY, HOST, MISSING_IMAGE, AnswerError, ConsoleLab, Program, failing
from labs.older_release import OlderRelease
from real_servers import data_agent
from samples import archived_database

from bootstrap.state.certificates import Authority
from services.backup import take
from utopia.cli.deploy.deployment import Deployment
from utopia.cli.sets import watch as set_watch
from utopia_lib.base.errors import Exit
from utopia_lib.model.databases import times
from utopia_lib.model.databases.server import Server

pytestmark = pytest.mark.nightly
HOSTS = ("agent-01", "agent-02")


@pytest.fixture(scope="module")
def lab(tmp_path_factory):
    keys, folder, port = tmp_path_factory.mktemp("keys"), tmp_path_factory.mktemp("restores"), free_port()
    with backup_data.running(keys) as platform:
        hosts, config = dict(zip(HOSTS, platform.agents.values(), strict=True)), platform.config
        (keys / "agents").write_text(json.dumps({name: agent.url for name, agent in hosts.items()}))
        with pytest.MonkeyPatch.context() as patch:
            patch.setenv("UTOPIA_STATE_DIR", str(keys))
            (keys / "own").write_bytes(b"".join(Authority("test").issue("own", [], [data_agent.CONSOLE, HOST])))
        settings = dict.fromkeys(("certificate", "key"), str(keys / "own"))
        settings |= {"agents": config["agents"], "backup": {"urls": [f"https://{HOST}:{port}"], "ca": config["ca"]}}
        lab = ConsoleLab(folder, agents=2, consoles=1)
        lab._settings = settings  # `agents` has another meaning as an argument
        with lab:
            (folder / "tls").write_bytes((keys / "ca").read_bytes())  # the client trusts this file
            login = {"login_file": str(folder / "login")}
            config |= Site(keys / "site", bind=f"{HOST}:{port}", **login).document
            config["scheduler"] = {"urls": [f"http://{HOST}:{lab.scheduler.port}"], **login}
            lab.hosts, lab.platform = hosts, platform
            lab.backups = Program(folder, "services.backup", "backup", port, config)
            lab.backups.start()
            try:
                yield lab
            finally:
                lab.backups.end()


class Database:
    def __init__(self, lab, utopia, app):
        self.lab, self.utopia, self.app = lab, utopia, app

    def deploy(self, engine, version, tag=""):
        team, name = self.app.split("/")
        file = Server(team=team, name=name, engine=engine, version=version, memory=256).file()
        client = self.lab.client()
        started = client.deploy(self.app, file, image=f"example/{engine}:{tag or version}")
        assert client.follow(self.app, started["release"])[1]["status"] == 0

    @property
    def host(self):
        (task,) = self.lab.marathon(f"/v2/apps/{self.app}?embed=app.tasks")["app"]["tasks"]
        return task["host"]

    @property
    def file(self):
        return self.lab.hosts[self.host].root / self.app / "file"

    def back_up(self):
        """Save the content `x`, without the command that a running server needs. Then write `later`."""
        self.lab.hosts[self.host].store(self.app)
        self.utopia(f"scale 0 -a {self.app}")
        self.backup = re.search(r"Backup (\S+) of", self.utopia(f"database backup {self.app}"))[1]
        self.utopia(f"scale 1 -a {self.app}")
        self.file.write_text("later")

    def restore(self, words, status=0):
        return " ".join(self.utopia(f"database restore {self.app} {words}", status).split())


@pytest.fixture
def redis(lab, utopia, app):
    lab.mesos.behaviour = HEALTHY
    made = Database(lab, utopia, app)
    made.deploy("redis", "7.0")
    made.back_up()
    return made


def interrupt(*_, **__):
    raise KeyboardInterrupt


@contextmanager
def dead(lab, host):
    file = Path(lab.platform.settings.agents.file)
    before = file.read_text()
    file.write_text(json.dumps({**json.loads(before), host: f"https://{HOST}:{free_port()}"}))
    (agent,) = (each.id for each in lab.mesos.agents.values() if each.hostname == host)
    lab.do(lambda: lab.mesos.lose_agent(agent))
    try:
        yield
    finally:
        file.write_text(before)
        lab.do(lambda: lab.mesos.return_agent(agent))


def undo_of(shown):
    return re.search(r"undo: utopia (.*? -a \S+)", shown)[1] + " --yes"


@pytest.mark.parametrize("moves", [False, True])
def test_undo_returns_the_writes(redis, utopia, moves):
    home = redis.host
    target = next(each for each in HOSTS if (each != home) == moves)
    shown = redis.restore(f"--at latest --to {target} --yes")
    assert len(re.findall(r"(?i)set aside:? the writes since the backup of", shown)) == 2
    assert (redis.host, redis.file.read_text()) == (target, "x")
    redis.file.write_text("after the restore")
    shown = utopia(undo_of(shown))
    assert (redis.host, redis.file.read_text()) == (home, "later")
    utopia(undo_of(shown))
    assert (redis.host, redis.file.read_text()) == (target, "after the restore")


def test_a_new_database_is_finished_by_the_same_command_and_never_overwritten(lab, redis, utopia, monkeypatch):
    new = Database(lab, utopia, f"{redis.app}-copy")
    words = f"--backup {redis.backup} --into {new.app}"
    assert "is created, with its own password" in redis.restore(f"{words} --plan")
    assert new.app not in utopia("database list")
    lab.mesos.behaviour = failing("TASK_FAILED", MISSING_IMAGE)
    redis.restore(f"{words} --yes", Exit.ROLLED_BACK)
    assert lab.marathon(f"/v2/apps/{new.app}")["app"]["instances"] == 0
    lab.mesos.behaviour = HEALTHY
    with monkeypatch.context() as patch:
        patch.setattr(Deployment, "followed", interrupt)
        redis.restore(f"{words} --yes", Exit.INTERRUPTED)
    assert f"utopia database connect {new.app}" in redis.restore(f"{words} --yes")
    assert (new.file.read_text(), redis.file.read_text()) == ("x", "later")

    new.file.write_text("its own")
    assert "Nothing to change" in redis.restore(f"{words} --yes")
    assert "overwrites none" in redis.restore(f"--at latest --into {new.app} --yes", Exit.INVALID)
    assert "overwrites none" in new.restore(f"--into {redis.app} --yes", Exit.INVALID)
    assert (new.file.read_text(), redis.file.read_text()) == ("its own", "later")
    utopia(f"database remove {new.app} --yes")
    redis.restore(f"--at latest --into {new.app} --yes")
    assert new.file.read_text() == "x"


def test_the_console_finishes_without_the_client_and_after_a_crash(lab, redis, utopia, monkeypatch):
    new, console = Database(lab, utopia, "shop/unattended"), lab.consoles[0]
    before = lab.marathon(f"/v2/apps/{redis.app}")["app"]["version"]
    with monkeypatch.context() as patch:
        patch.setattr(set_watch.Watch, "wait_for", interrupt)
        name = re.search(r"--stop-set (\w+)", redis.restore(f"--into {new.app} --yes", Exit.INTERRUPTED))[1]
    console.end(signal.SIGKILL)
    console.start()
    eventually(lambda: re.search(f"ended with status 0.*{name}", console.log.read_text()), 120, lab.logs)
    assert (new.file.read_text(), redis.file.read_text()) == ("x", "later")
    assert lab.marathon(f"/v2/apps/{redis.app}")["app"]["version"] == before
    assert re.search(f"restore.*dev1.*{name}.*{new.host}.*{redis.backup}", console.log.read_text()), "the audit"


def test_the_same_command_watches_the_accepted_restore(lab, redis, utopia, monkeypatch):
    with monkeypatch.context() as patch:
        patch.setattr(set_watch.Watch, "wait_for", interrupt)
        redis.restore(words := f"--backup {redis.backup} --into watched --yes", Exit.INTERRUPTED)
    assert re.search("is in progress|Nothing to change", redis.restore(words))
    assert Database(lab, utopia, "shop/watched").file.read_text() == "x"


def test_a_failed_restore_ends_its_set_and_can_be_repeated(lab, redis, utopia):
    lab.mesos.behaviour = failing("TASK_FAILED", MISSING_IMAGE)
    redis.restore("--into repeated --yes", Exit.ROLLED_BACK)
    lab.mesos.behaviour = HEALTHY
    redis.restore("--into repeated --yes")
    assert Database(lab, utopia, "shop/repeated").file.read_text() == "x"


def test_the_client_of_0_6_0_gets_the_same_documents(lab, redis, utopia):
    def keys(shown):
        documents = [json.loads(line) for line in shown.splitlines() if line.startswith("{")]
        return set(documents[0]["plan"]), {key for each in documents for key in each}, set(documents[-1]["end"])

    command = f"database restore {redis.app} --yes --json --into"
    former = OlderRelease("0.6.0").run("utopia", *command.split(), "by-former", cwd=Path.cwd())
    assert former.status == 0, former
    assert keys(former.out) == keys(utopia(f"{command} by-today"))
    assert Database(lab, utopia, "shop/by-former").file.read_text() == "x"


def test_a_new_database_needs_the_right_and_the_quota(lab, redis, utopia):
    request = {"do": "restore", "of": redis.app.partition("/")[2]}
    for route in ("plan", "deployments"):
        with pytest.raises(AnswerError, match="HTTP 403"):
            lab.client(name="dev9", team="blog").ask("POST", f"/v1/apps/shop/second/{route}", request)
    wanted = {"members": [{"app": "shop/second", "request": request}]}
    with pytest.raises(AnswerError, match="HTTP 403"):
        lab.client(name="dev9", team="blog").ask("PUT", f"/v1/sets/{'0' * 16}", wanted)
    operator = lab.client(name="ops", operator=True)
    operator.ask("POST", "/v1/rules", {"text": "team-quota: {teams: {shop: {instances: 1}}}"})
    try:
        assert "quota" in redis.restore("--into second --yes", Exit.INVALID)
        assert "shop/second" not in utopia("database list")
    finally:
        operator.ask("POST", "/v1/rules", {"text": "owner-named: off"})


def test_without_an_archive_status_counts_from_the_last_backup(redis, utopia):
    def exposure():
        return json.JSONDecoder().raw_decode(utopia(f"status -a {redis.app} --json"))[0]["could_be_lost"]

    eventually(lambda: exposure()["saved"] == times.parse(redis.backup, 0)[0], 60, exposure)
    assert re.search(r"could be lost: \d+ \w+ of writes", utopia(f"status -a {redis.app}"))
    assert "Redis 7.0 has only backups" in utopia(f"database backups {redis.app}")
    assert "Redis 7.0 has only backups" in redis.restore("--at '1s ago' --yes", Exit.INVALID)


def test_latest_names_a_later_backup_that_cannot_be_read(lab, redis):
    assert "cannot be read" not in redis.restore("--at latest --plan")
    damaged = archived_database.store_unreadable(lab.platform.settings, redis.app, int(time.time()) + 5)
    assert f"a newer state may be in {damaged}, which cannot be read" in redis.restore("--at latest --plan")


@pytest.mark.parametrize("into", [False, True])
@pytest.mark.parametrize("loss", ["none", "deleted", "emptied", "host"])
def test_only_a_loss_gets_the_archive_without_an_option(lab, utopia, loss, into):
    app = f"shop/{loss}-{int(into)}"
    live, now, settings = Database(lab, utopia, app), int(time.time()), lab.platform.settings
    lab.mesos.behaviour = HEALTHY
    live.deploy("postgres", "15")
    home, other = sorted(HOSTS, key=live.host.__ne__)
    backup = take.application(settings, archived_database.source(app, "postgres:15", home, now - 100), print).name
    archived_database.store_wal(settings, app, now - 100, now + 900)
    (folder := lab.hosts[home].store(app) / "15_20260101-000000").mkdir()
    (folder / "PG_VERSION").write_text("15")
    assert f"backup {backup}" in live.restore("--plan")  # by now, the host has seen the data

    if loss in ("deleted", "emptied"):
        shutil.rmtree(folder.parent)
    if loss == "emptied":
        folder.parent.mkdir()
    restored = Database(lab, utopia, f"{app}-new") if into else live
    words = f"--into {restored.app}" * into + f" --to {other}" * (loss in ("none", "host"))
    with dead(lab, home) if loss == "host" else nullcontext():
        assert f"backup {backup}" in live.restore(f"{words} --backup {backup} --plan")
        shown = live.restore(f"{words} --yes")
    assert (f"backup {backup}" if loss == "none" else f"the state of {times.text(now + 900)}") in shown
    assert (restored.file.parent / "recovery/plan.json").exists() == (loss != "none")


def test_postgres_returns_to_a_second(lab, utopia, app):
    def at(seconds):
        return f"--at {times.word(now + seconds)}"

    def target(database):
        return json.loads((database.file.parent / "recovery/plan.json").read_text())["target"]

    live, now, settings = Database(lab, utopia, app), int(time.time()), lab.platform.settings
    for version, start, end in ((15, now - 400, now - 300), (17, now - 200, now + 900)):
        take.application(settings, archived_database.source(app, f"postgres:{version}", HOSTS[0], start), print)
        archived_database.store_wal(settings, app, start, end)
    live.deploy("postgres", "15")
    lab.hosts[live.host].store(app)
    gap = rf"GAP +{times.text(now - 300)} +{times.text(now - 200)}"
    eventually(lambda: re.search(gap, utopia(f"database backups {app}")), 90, lab.backups.log.read_text)
    for seconds, cause, nearest in ((-401, "begins", [-400]), (-250, "gap", [-300, -200]), (9999, "future", [900])):
        shown = live.restore(f"{at(seconds)} --yes", Exit.INVALID)
        assert (cause in shown, re.findall(r"use (--at \S+Z)", shown)) == (True, list(map(at, nearest))), shown
    assert f"utopia database upgrade {app} --to 17" in live.restore("--at latest --yes", Exit.INVALID)
    assert re.search("cannot open .* a newer state is saved", live.restore("--plan"))

    live.deploy("postgres", "17", "17-from-15")
    assert "the start converts it" in live.restore(f"{at(-300)} --into beside --yes")
    assert target(Database(lab, utopia, "shop/beside")) == now - 300
    shown = live.restore(f"--at {now - 199.1} --yes")
    assert (target(live), f"Set aside: the writes after {times.text(now - 200)}" in shown) == (now - 200, True)
    utopia(undo_of(shown))
    assert live.file.read_text() == "x"

    with dead(lab, home := live.host):
        why = partial(lab.client().ask, "GET", f"/v1/apps/{app}/why")
        eventually(lambda: f"restore {app} --at latest --to " in str(why()), 30, why)
        advice = re.search(r"add (--to \S+)", live.restore("--yes", Exit.UNREACHABLE))[1]
        assert f"the state of {times.text(now + 900)}" in live.restore(f"{advice} --yes")
        assert (live.host != home, target(live)) == (True, None)
