"""`bootstrap restore` with a real repository of restic, up to the point where it would touch a machine."""

import json
import shutil
import time
from dataclasses import replace
from pathlib import Path
from types import SimpleNamespace

import pytest
from labs.backup_site import quick_repository
from samples import archived_database

from bootstrap import cli
from bootstrap.backups.source import Source as Reader
from bootstrap.base import engine, paths, terminal
from bootstrap.base.errors import BackupError, ExitStatus
from bootstrap.base.report import Report
from bootstrap.cli.restore import platform
from bootstrap.operations.restore import parts as restore_parts
from bootstrap.operations.restore import whole as restore_whole
from bootstrap.phases import PhaseResult
from bootstrap.phases.execute import Outcome, PhaseOutcome
from bootstrap.phases.live import last_copies, safety
from bootstrap.state import shared_files, unfinished_restore
from bootstrap.state.shared_files import Snapshot
from bootstrap.topology import release_record
from services.backup import admin_files, lease, parts, take
from services.backup.settings import Agents, Endpoints, Settings
from utopia_lib.backups import batches
from utopia_lib.backups.restic import Restic
from utopia_lib.model.databases import times

TOPOLOGY = """\
driver: {name: ssh}
domain: live.example
network: 10.1.0.0/24
production: false
nodes:
  admin-1: {address: 10.1.0.10, roles: [admin]}
settings: {utopia-backup: {destination: %s}}
"""
FILES = {"ca/ca.crt": b"ca", "secrets/salt-api": b"saved", "secrets/given-backup-password": b"former"}
ROWS = bytes(range(256)) * 40


def _part(name):
    """Return the real part, or data that needs no agent."""
    data = SimpleNamespace(save=lambda *_: iter([parts.Source("shop/db", [ROWS], {"host": "agent-9"})]))
    return data if name == "data" else parts.named(name)


@pytest.fixture(scope="module")
def saved(tmp_path_factory):
    """Take one backup. Return its settings and its manifest."""
    engine.install({"restic": "restic"}, print, why="the tests read backups")
    folder = tmp_path_factory.mktemp("admin")
    for name in ("destination", "topology", "work"):
        (folder / name).mkdir()
    (folder / "password").write_text("secret\n")
    quick_repository(folder / "destination", "secret")
    (folder / "state").write_bytes(Snapshot(("3-000000000003",), FILES | {"shared/lineage": b"0123abcd\n"}).packed())
    (folder / "release").write_text(release_record.Record(first="0.2.0").text())
    (folder / "topology" / "cluster.yaml").write_text(TOPOLOGY % (folder / "destination"))
    settings = Settings(
        *("live", "0123abcd", str(folder / "destination"), str(folder / "password")),
        folder=str(folder / "work"),
        state_file=str(folder / "state"),
        release_file=str(folder / "release"),
        topology_folder=str(folder / "topology"),
        scheduler=Endpoints(()),
        agents=Agents("", ""),
    )
    return settings, take.platform(settings, print, named=_part)


class Laptop:
    """An operator's computer with an empty folder, and no terminal."""

    def __init__(self, folder, settings, capsys):
        self.folder, self.settings, self.capsys = folder, settings, capsys
        self.topology = folder / "live" / "cluster.yaml"

    def bootstrap(self, *words, status=ExitStatus.OK):
        found = cli.main([*words, "--json"])
        printed = self.capsys.readouterr()
        assert found == status, printed.err
        return json.loads(printed.out)

    def restore(self, *words, status=ExitStatus.OK):
        place = ["--from", self.settings.destination, "--password-file", self.settings.password_file]
        return self.bootstrap("restore", "--env", "live", *place, *words, status=status)

    def files(self):
        return sorted(path for path in self.folder.rglob("*") if path.is_file())

    def copy_destination(self, folder):
        self.settings = replace(self.settings, destination=str(shutil.copytree(self.settings.destination, folder)))


@pytest.fixture
def laptop(saved, tmp_path, monkeypatch, capsys):
    (tmp_path / "laptop").mkdir()
    monkeypatch.chdir(tmp_path / "laptop")
    monkeypatch.setenv("UTOPIA_STATE_DIR", str(tmp_path / "laptop" / "state"))
    monkeypatch.setattr(terminal, "present", lambda: False)
    return Laptop(tmp_path / "laptop", saved[0], capsys)


def test_it_shows_its_effects_and_changes_nothing_without_an_answer(laptop, saved):
    lines = "\n".join(laptop.restore(status=ExitStatus.USAGE)["lines"])
    assert f"backup {saved[1].name} of" in lines
    assert f"writes the backup's topology to {laptop.topology}" in lines
    assert "leaves out the data of shop/db, which stays down: the topology has no agent agent-9" in lines
    assert laptop.files() == []


def test_it_names_the_newer_backups_of_teams_but_no_copy_from_before_a_restore(laptop, tmp_path):
    laptop.copy_destination(tmp_path / "copy")
    settings, source = replace(laptop.settings, folder=str(tmp_path)), parts.Source("shop/db", [ROWS], {})
    newer = take.application(settings, source, print)
    take.application(settings, source, print, spares=newer.name)
    laptop.capsys.readouterr()
    [line] = [each for each in laptop.restore("--plan")["effects"] if "newer backup" in each]
    assert line.endswith(f"utopia data restore {newer.name} -a shop/db -e live")


def test_the_plan_names_the_state_of_each_database_and_the_way_to_a_newer_one(laptop, tmp_path):
    def source(name, database, start=0, host="admin-1"):
        return archived_database.source(f"shop/{name}", database, host, start)

    def about(name, lines):
        return "\n".join(each for each in lines if f"shop/{name}" in each)

    laptop.copy_destination(tmp_path / "copy")
    laptop.topology.parent.mkdir()
    roles = "[admin, zookeeper, mesos-master, docker, mesos-agent], zookeeper_id: 1"
    laptop.topology.write_text(TOPOLOGY.replace("[admin]", roles) % laptop.settings.destination)
    settings, now = replace(laptop.settings, folder=str(tmp_path)), int(time.time())
    own = [source("orders", "postgres:15", now), source("cache", "redis:7.0"), source("wiki", "mariadb:10.11")]
    own += [source("idle", "redis:7.0"), source("homeless", "redis:7.0", host="agent-9")]
    data = SimpleNamespace(save=lambda *_: iter(own))
    whole = take.platform(settings, print, named=lambda name: data if name == "data" else parts.named(name)).name
    later = (source("cache", "redis:7.0"), source("wiki", "mariadb:11.8"), source("young", "postgres:17", now + 50))
    cache, wiki, _ = (take.application(settings, each, print).name for each in later)
    archived_database.store_wal(settings, "shop/orders", now, now + 100)
    archived_database.store_wal(settings, "shop/young", now + 50, now + 100)
    laptop.capsys.readouterr()
    plain, newest = (laptop.restore("--plan", *more)["effects"] for more in ((whole,), ()))
    for more in (("latest",), ("--newest",), (whole, "--newest")):
        assert laptop.restore("--plan", *more)["effects"] == newest

    end, at = times.text(now + 100), f"--at {times.word(now + 100)} -e live"
    assert f"from backup {whole}; --newest gives it that of {end}" in about("orders", plain)
    assert about("orders", plain).endswith(f"afterwards: utopia database restore shop/orders {at}")
    assert about("orders", newest) == f"database shop/orders gets the state of {end}, from the archive"
    assert about("cache", newest).endswith(f"from backup {cache}")
    for lines in (plain, newest):
        assert about("idle", lines).endswith(f"from backup {whole}")
        assert f"--to 11.8 -e live, and then: utopia database restore shop/wiki --backup {wiki}" in about("wiki", lines)
        assert about("young", lines).endswith(f"name: young}}`, and then: utopia database restore shop/young {at}")
        assert about("homeless", lines).endswith("utopia database restore shop/homeless --at latest --to HOST")
    assert "cannot be used with" in laptop.restore("--newest", "--part", "admin", status=ExitStatus.USAGE)["what"]

    archived_database.store_unreadable(settings, "shop/orders", now + 90)  # the archive reaches further
    damaged = archived_database.store_unreadable(settings, "shop/idle", now + 95)
    [doubt] = [each for each in laptop.restore("--plan")["effects"] if "cannot be read" in each]
    assert doubt.startswith(f"database shop/idle may have a newer state in {damaged},")

    batch = batches.Batch("shop/orders", now * 1000, 3, 3, now + 200, "tail")
    with (tmp_path / "wal").open("w+b") as file:
        file.write(b"no WAL")
        batches.store(Restic(settings.access), settings.lineage, batch, file)
    assert f"restore --env live {whole}" in laptop.restore("--yes", "live", status=ExitStatus.BACKUP)["next"]
    assert laptop.files() == [laptop.topology]


@pytest.mark.parametrize(
    ("done", "before", "words", "newest"),
    [
        (None, False, "", True),
        (None, False, "NAME", False),
        (None, False, "NAME --newest", True),
        ((), False, "", True),
        (("state",), False, "", False),
        (("state",), True, "", True),
        (("state",), True, "NAME", False),
        (("state",), False, "--newest", True),
        (("state", "load-data"), False, "--newest", False),
        (("state", "load-data"), True, "NAME", True),
    ],
)
def test_which_states_are_verified_and_loaded(laptop, saved, monkeypatch, done, before, words, newest):
    def stop(context, *_):
        seen.append(context.newest)
        raise BackupError("the test ends here")

    seen, name = [], saved[1].name
    if done is not None:
        unfinished_restore.keep("live", unfinished_restore.Record(name, "mark", done, before))
    monkeypatch.setattr(restore_whole.Whole, "check", lambda _: None)
    monkeypatch.setattr(restore_whole.new_hosts, "record", lambda cluster, *_, **__: cluster)
    monkeypatch.setattr(restore_whole, "run_operation", stop)
    monkeypatch.setattr(Reader, "verify", lambda *_, newest: seen.append(newest))
    laptop.restore(*words.replace("NAME", name).split(), "--yes", "live", status=ExitStatus.BACKUP)
    assert seen == [newest and "load-data" not in (done or ()), newest]


def test_a_wrong_password_changes_nothing(laptop, tmp_path):
    (tmp_path / "wrong").write_text("guess")
    error = laptop.restore("--password-file", str(tmp_path / "wrong"), "--yes", "live", status=ExitStatus.BACKUP)
    assert error["what"].startswith("the password does not open the backups at")
    assert laptop.files() == []


def test_damage_in_the_last_part_is_found_before_anything_changes(laptop, saved, tmp_path):
    laptop.copy_destination(tmp_path / "copy")
    (tmp_path / "copy" / "snapshots" / saved[1].of("data")[0].snapshot).unlink()
    error = laptop.restore("--yes", "live", status=ExitStatus.BACKUP)
    assert "cannot be restored: data shop/db" in error["what"]
    assert laptop.files() == []


def test_the_topology_can_be_fetched_alone_and_edited_but_keeps_its_domain(laptop):
    laptop.restore("--part", "topology")
    assert laptop.files() == [laptop.topology]
    laptop.topology.write_text(laptop.topology.read_text().replace("live.example", "other.example"))
    assert laptop.restore("--plan", status=ExitStatus.REFUSED)["next"] == "write domain: live.example"


def test_part_state_keeps_what_the_folder_had_and_the_password_that_works(laptop):
    for path, content in {"secrets/salt-api": b"edited", "secrets/given-license": b"unsent"}.items():
        shared_files.put(paths.state_dir("live"), path, content)
    laptop.restore("--part", "state", "--yes", "live")
    files = shared_files.read("live")
    assert [files[f"secrets/{name}"] for name in ("salt-api", "given-license")] == [b"saved", b"unsent"]
    assert files["secrets/given-backup-password"] == b"secret\n"
    assert [path.read_bytes() for path in paths.state_dir("live").glob("set-aside/*/secrets/salt-api")] == [b"edited"]
    assert release_record.read("live").first == "0.2.0"
    assert len(laptop.bootstrap("restore", "--env", "live", "--list")["backups"]) == 1  # without --from


def test_after_a_new_start_at_the_same_destination_the_backup_must_be_named(laptop, saved, tmp_path):
    laptop.copy_destination(tmp_path / "copy")
    take.platform(replace(laptop.settings, lineage="ffffffff", folder=str(tmp_path), agents=None), print)
    laptop.capsys.readouterr()
    assert "2 environments named live" in laptop.restore("--plan", status=ExitStatus.USAGE)["what"]


@pytest.mark.parametrize(
    ("words", "what"),
    [
        (["--from", "/srv/backups"], "the backup's password is needed"),
        (["--from", "backups", "--password-file", "x"], "expected an absolute folder"),
        (["--from", "/srv/backups", "--overwrite"], "--overwrite cannot be used with --from"),
        (["--from", "/srv/backups", "--part", "images"], "--part images cannot be used with --from"),
        (["--list", "--plan"], "--list cannot be used with --plan"),
        (["--part", "state"], "small has no destination"),
        (["--part", "images"], "small has no destination"),
    ],
)
def test_options_that_do_not_fit_are_explained(laptop, words, what):
    assert what in laptop.bootstrap("restore", "--env", "small", *words, status=ExitStatus.USAGE)["what"]
    assert laptop.files() == []


@pytest.mark.parametrize(
    ("warning", "lacks", "status"),
    [("state", [], 0), ("state", ["an image"], 18), ("load-data", [], 18), ("applications", [], 14)],
)
def test_only_a_complete_restore_succeeds(capsys, warning, lacks, status):
    outcome = Outcome("live", 1, (PhaseOutcome(warning, 1, PhaseResult(warnings=("text",))),), ())
    restore = SimpleNamespace(lacks=lacks, done="", failed="", backup="")
    assert platform._show(restore, outcome, Report(as_json=True)) == status
    assert json.loads(capsys.readouterr().out)["status"] == status


def test_a_backup_of_the_second_service_restores_the_admin_nodes_files(laptop, tmp_path):
    laptop.copy_destination(tmp_path / "copy")
    absent = dict.fromkeys(("state_file", "release_file", "topology_folder"), str(tmp_path / "absent"))
    pair = {"bind": "127.0.0.1:1", "peer": "127.0.0.1:2", "is_second": True}
    second = replace(laptop.settings, folder=str(tmp_path / "second"), **pair, **absent)
    lease.write(second, "one", lease.now() + 3600)
    admin_files.keep(second, admin_files.packed(laptop.settings))
    taken = take.platform(second, print, named=_part)
    laptop.capsys.readouterr()
    assert not taken.missing
    assert laptop.restore("--plan")["backup"] == taken.name
    assert laptop.restore("--part", "state", "--yes", "live")["backup"] == taken.name
    assert laptop.topology.read_text() == Path(laptop.settings.topology_folder, "cluster.yaml").read_text()
    files = shared_files.read("live")
    assert (files["ca/ca.crt"], files["secrets/salt-api"]) == (b"ca", b"saved")
    assert release_record.read("live").first == "0.2.0"


def test_an_admin_node_with_data_is_given_up_only_by_name(laptop, monkeypatch):
    def run(context, _phases, _report):
        """Judge the loss as the first phase does."""
        safety.refuse_loss(context, context.order.nodes, for_good=True, lost=context.order.lost)
        return Outcome("live", 0.0, (), ())

    copy = last_copies.Copy("shop/db", "admin-1 has the data of shop/db", "start admin-1 again", "data")
    listed = {"backups": [each.as_json() for each in Reader(laptop.settings.access, print).backups("live")]}
    monkeypatch.setattr(last_copies, "find", lambda *_, **__: [copy])
    monkeypatch.setattr("bootstrap.backups.service.call", lambda *_: listed)
    monkeypatch.setattr(restore_parts.start, "run", run)
    monkeypatch.setattr(restore_parts.new_hosts, "record", lambda cluster, *_, **__: cluster)
    laptop.capsys.readouterr()
    words = ("--part", "admin", "--yes", "live")
    (line,) = laptop.restore(*words, status=ExitStatus.REFUSED)["lines"]
    assert "add --accept-data-loss shop/db" in line
    laptop.restore(*words, "--accept-data-loss", "shop/other", status=ExitStatus.REFUSED)
    found = laptop.restore(*words, "--accept-data-loss", "shop/db", status=ExitStatus.BACKUP)
    assert "gives up the data of shop/db there" in found["effects"]
    assert ["`utopia data restore -a shop/db --to HOST` restores" in each for each in found["lacks"]] == [True]
    laptop.restore("--accept-data-loss", "shop/db", status=ExitStatus.USAGE)
