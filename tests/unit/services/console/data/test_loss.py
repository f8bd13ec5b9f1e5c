"""Each loss is noticed, and nothing else: with the launcher, the agents' real server and the console's record."""

import asyncio
import io
import json
import random
import shutil
import uuid
from dataclasses import replace
from unittest.mock import AsyncMock, Mock

import pytest
from harness.free_ports import free_port
from labs import data_console
from labs.data_console import DB
from stand_ins import stored_changes

from services.agent.data import copies, live, loss, swap
from services.agent.data import stream as data_stream
from services.agent.data.folders import Folder
from services.agent.executor.docker import data
from services.agent.executor.task import TaskError
from services.console.data import departures, move_plan
from services.console.data import loss as console_loss
from services.console.data.transfer import Hosts
from services.console.errors import AwayError, ConsoleError
from services.console.explain import lost_data, why
from services.console.platform import marathon
from services.console.platform.shared import Shared
from services.console.records import folders
from services.console.records.documents import LIVE, Release
from services.console.records.spec import Spec
from utopia_lib.model import definition
from utopia_lib.model.definition import labels

keys, platform = data_console.keys, data_console.platform

APP, TIME, RECORD = "shop/db", "20260101-000000", "folders/shop:db"
USED = "look start write look"
# `fine` and `lost` are the verdict of `status` and of backups. Nothing starts at `down`, `waits` and `stale`.
# At `db_down`, only a database does not start.
BOTH = {
    "a deleted folder": f"{USED} delete lost down lost",
    "an emptied folder": f"{USED} empty db_down lost",
    "emptied while it runs": f"{USED} empty lost",
    "emptied without a console": "look start write start empty db_down lost",
    "a reinstalled host": f"{USED} reinstall lost down lost reinstall lost",
    "reinstalled while no console leads": f"{USED} reinstall waits waits lost down accept start fine",
    "a reinstalled host with an empty mount point": f"{USED} reinstall mount_point waits lost down accept start fine",
    "a reinstalled host with its old disk": f"{USED} unmount reinstall mount start fine empty lost",
    "a disk that returns": f"{USED} unmount down lost mount start fine",
    "a disk that returns to a reinstalled host": f"{USED} unmount reinstall look down mount start fine",
    "an older release that still runs": "write look reinstall lost down",
    "the record of 0.4.0": "write seen delete down lost",
    "an accepted loss, and the next": f"{USED} empty db_down accept start fine write look empty lost",
    "accepted on a reinstalled host": f"{USED} reinstall accept start fine reinstall fine",
    "a restore": f"{USED} empty db_down restore start fine empty lost",
    "an undone restore of an emptied folder": f"{USED} empty restore start fine undo down lost",
    "an undone restore on a reinstalled host": f"{USED} reinstall look restore start fine undo down lost",
    "an undone restore elsewhere": f"{USED} reinstall try_other restore start look undo try_other lost",
    "a damaged record on the host": f"{USED} empty damage_memory lost down",
    "a loss after a move": f"{USED} move empty db_down lost",
    "a first start": "waits fine start fine write fine start fine",
    "a folder that never had files": "look start look start fine reinstall fine start fine",
    "a removal": f"{USED} remove fine start fine",
    "a removal before a reinstallation": f"{USED} remove reinstall fine start fine",
    "the removal of a lost folder": f"{USED} reinstall lost remove fine start fine",
    "a preview on new hosts": f"preview {USED} reinstall fine start fine",
    "a move, and the way back": f"{USED} move start fine remove_left move start fine",
    "a forgotten move": f"{USED} move start try_other stale",
    "a forgotten move whose old copy is removed": f"{USED} move remove_left try_other stale",
    "a forgotten move that the team gives up": f"{USED} move try_other stale accept start fine try_other stale",
    "a backup in the place of a stale copy": f"{USED} move try_other stale restore start fine",
    "an undone restore": f"{USED} restore start fine undo start fine",
    "an undone restore of a new application": "look restore start look undo start fine",
    "another place": f"{USED} reinstall place fine start fine",
    "a restore of the platform": f"{USED} reinstall load fine start fine",
    "a record from before a removal": f"{USED} remove old_record fine start fine",
    "a missing record": f"{USED} reinstall drop_record fine start fine",
    "a damaged record": f"{USED} reinstall damage_record fine start write fine reinstall lost",
    "a power cut that damages the host's record": f"{USED} damage_memory start fine",
}
DATABASES = {
    "a failed first start": "look start lock look start empty start fine",
    "new locks in an emptied folder": f"{USED} empty lock lost down accept start fine",
    "files that are copied back": f"{USED} empty lost down write start fine",
    "a job after a loss": f"{USED} empty job down",
}
OTHERS = {
    "new files in an emptied folder": f"{USED} empty look write lost",
    "one of several is emptied": f"two {USED} empty start write lost accept fine",
    "one of several is deleted": f"two {USED} delete lost down accept start fine",
    "one of several on a reinstalled host": f"two {USED} reinstall waits lost down",
    "a loss before a folder is added": f"{USED} empty two start lost",
    "a folder is added and dropped": f"{USED} two start fine write look one start fine",
    "a backup from before the second folder": f"two {USED} restore fine start fine",
    "a spool": f"{USED} empty lost excuse fine write look empty start fine move write look empty fine delete lost",
    "a spool beside data": f"look start write two {USED} empty excuse fine one empty lost",
}


class Story:
    """Each method is a word of the tables. Files are those of the last folder in the list."""

    def __init__(self, platform, scratch, *, database):
        self.platform, self.scratch, self.database = platform, scratch, database
        self.console, self.host, self.paths, self.releases = platform.console, "two", ["/data"], 0
        self.labels = {"utopia-database": "postgres:15"} if database else {}
        self.place()

    def tell(self, words):
        for word in words.split():
            getattr(self, word)()

    @property
    def folder(self):
        return Folder(getattr(self.platform, self.host).root, APP)

    @property
    def files(self):
        inner = self.folder.path / ("+more" if self.paths[1:] else "original")
        return inner if inner.exists() else self.folder.path

    @property
    def memory(self):
        return self.folder.root.with_name("data-seen")

    @property
    def document(self):
        return self.console.marathon.documents[f"/v2/apps/{APP}"]["app"]

    @property
    def app(self):
        return marathon.parse(self.document)

    def define(self):
        self.platform.define(self.host)
        self.document["labels"] = self.labels

    def try_other(self):
        self.host = "one" if self.host == "two" else "two"
        self.define()

    def place(self):
        self.try_other()
        self.releases += 1
        release = Release(release=self.releases, id="", by="dev1", version="v1", result=LIVE, host=self.host)
        asyncio.run(stored_changes.add_release(self.console.store, APP, release))

    def preview(self):
        self.labels[labels.PREVIEW] = "pr-1"

    def job(self):
        self.labels = {}

    def one(self):
        self.paths = ["/data"]

    def two(self):
        self.paths = ["/data", "/more"]

    def start(self):
        container = {"volumes": [{"host_path": str(self.folder.path), "container_path": "/data"}]}
        task = {"container": container, "labels": {"labels": [{"key": key} for key in self.labels]}}
        data.announce(task, self.folder.root)
        data.prepare(container, Mock(), self.folder.root, {"folders": self.paths})

    def db_down(self):
        (self.down if self.database else self.start)()

    def waits(self):
        self.down("no console has confirmed")

    def stale(self):
        self.down("has moved to")
        self.lost()

    def mount_point(self):
        self.folder.path.mkdir(parents=True)

    def down(self, text="was lost"):
        before = sorted(self.folder.root.rglob("*"))
        with pytest.raises(TaskError, match=f"{text}.* stays down"):
            self.start()
        assert sorted(self.folder.root.rglob("*")) == before

    def look(self):
        return asyncio.run(folders.exchange(self.console, self.app, seconds=60))["lost"]

    def ask(self, method, path):
        return asyncio.run(Hosts(self.console.settings, APP).ask(method, self.host, path))

    def fine(self):
        assert (self.look(), self.ask("GET", "room").get("lost")) == (False, None)

    def lost(self):
        assert (self.look(), self.ask("GET", "room").get("lost")) == (True, True)

    def write(self, top=None):
        (server := (top or self.files) / f"15_{TIME}").mkdir(parents=True, exist_ok=True)
        (server / "rows").touch()
        return server.parent

    def lock(self):
        (self.files / "server.lock").touch()

    def empty(self):
        for each in self.files.iterdir():
            shutil.rmtree(each) if each.is_dir() else each.unlink()

    def delete(self):
        shutil.rmtree(self.files)

    def unmount(self):
        shutil.move(self.folder.root, self.scratch / "disk")
        self.folder.root.mkdir()

    def mount(self):
        shutil.rmtree(self.folder.root)
        shutil.move(self.scratch / "disk", self.folder.root)

    def reinstall(self):
        for path in (self.memory, self.folder.root):
            shutil.rmtree(path)
            path.mkdir()

    def seen(self):
        self.memory.mkdir()
        (self.memory / "shop:db").touch()

    def damage_memory(self):
        (self.memory / "shop:db@json").write_bytes(bytes(40))

    def drop_record(self):
        asyncio.run(self.console.store.delete(RECORD))

    def damage_record(self, document=7):
        self.drop_record()
        asyncio.run(self.console.store.create(RECORD, document))

    def old_record(self):
        self.damage_record({"hosts": {self.host: ["original"]}})

    def accept(self, query=""):
        assert self.platform.send("POST", f"{DB}/accept{query}")[1]["accepted"]

    def excuse(self):
        self.accept("?may_be_empty=true")

    def remove(self):
        """As `database remove`, which lists the folders first."""
        ((_, host, _),) = self.platform.listed()
        self.console.marathon.documents = {}
        assert self.platform.send("DELETE", f"{DB}/{host}")[0] == 200
        self.define()

    def remove_left(self):
        assert self.platform.send("DELETE", f"{DB}/one")[0] == 200

    def receive(self, source=None):
        stream = io.BytesIO(b"".join(data_stream.pack(source or self.write(self.scratch / "backup"))))
        self.copy = uuid.uuid4().hex
        self.inode = copies.receive(self.folder, self.copy, stream, replaces=True)

    def load(self, source=None):
        self.receive(source)
        self.ask("POST", f"copies/{self.copy}/{self.inode}")

    def move(self):
        source = self.folder.path
        self.place()
        self.load(source)
        asyncio.run(departures.catch_up(self.console, APP, self.host))

    def restore(self):
        self.receive()
        swap.swap(self.folder, self.copy, self.inode, TIME, Mock())

    def undo(self):
        swap.undo(self.folder, self.inode, TIME, Mock())


@pytest.fixture(autouse=True)
def _launcher(tmp_path, monkeypatch):
    monkeypatch.setattr(data, "STARTS", tmp_path / "locks")
    monkeypatch.setattr(data, "mounted", lambda _: [])
    monkeypatch.setattr(data, "_copy", Mock())
    (tmp_path / "service").write_text('{"consoles": ["192.0.2.11"]}')
    monkeypatch.setattr(data, "_SERVICE", tmp_path / "service")
    monkeypatch.setattr(departures, "SECONDS", 60)
    monkeypatch.setattr(data, "_RECORD_SECONDS", 0.01)
    monkeypatch.setattr(loss, "_POLL_SECONDS", 0.01)


@pytest.fixture
def story(platform, tmp_path):
    return Story(platform, tmp_path, database=True)


@pytest.mark.parametrize("name", BOTH | DATABASES)
def test_a_database(story, name):
    story.tell((BOTH | DATABASES)[name])


@pytest.mark.parametrize("name", BOTH | OTHERS)
def test_another_application(platform, tmp_path, name):
    Story(platform, tmp_path, database=False).tell((BOTH | OTHERS)[name])


def leading(story, work):
    async def both():
        leader = asyncio.create_task(console_loss.run(story.console))
        async with asyncio.timeout(30):
            await work()
        leader.cancel()

    asyncio.run(both())


@pytest.mark.parametrize(("before", "result"), [("", "start"), (f"{USED} reinstall", "down")])
@pytest.mark.parametrize("database", [False, True])
def test_a_start_by_the_scheduler_waits_for_the_leaders_record(
    platform, tmp_path, monkeypatch, before, result, database
):
    (story := Story(platform, tmp_path, database=database)).tell(before)
    monkeypatch.setattr(data, "_RECORD_SECONDS", 40)
    leading(story, lambda: asyncio.to_thread(story.tell, result))


def test_an_application_of_marathons_api_gets_its_record_without_naming_a_host(platform, tmp_path, monkeypatch):
    story = Story(platform, tmp_path, database=False)
    story.document["constraints"] = []
    tasks = [{"id": "t", "host": story.host, "state": "TASK_STARTING"}]
    story.console.marathon.documents[f"/v2/apps/{APP}"] = {"app": {**story.document, "tasks": tasks}}
    monkeypatch.setattr(console_loss.marathon_lists, "labelled", AsyncMock(return_value=[]))
    monkeypatch.setattr(data, "_RECORD_SECONDS", 20)
    leading(story, lambda: asyncio.to_thread(story.start))
    assert story.folder.path.is_dir()


def test_a_release_command_gets_its_record_before_the_application_exists(platform, tmp_path, monkeypatch):
    story = Story(platform, tmp_path, database=False)
    job = Mock(id="j", app=APP, app_id=f"/{APP}", definition=story.document)
    story.console.marathon.documents = {"/v2/apps": {"apps": []}}
    monkeypatch.setattr(console_loss.running, "apps", AsyncMock(return_value=[APP]))
    monkeypatch.setattr(console_loss.running, "job_of", AsyncMock(return_value=job))
    monkeypatch.setattr(data, "_RECORD_SECONDS", 20)
    leading(story, lambda: asyncio.to_thread(story.start))
    assert story.folder.path.is_dir()


def test_a_host_that_was_dead_during_a_restore_learns_of_it_later(story):
    story.tell(USED)
    story.platform.hosts(one=f"https://127.0.0.1:{free_port()}", two=story.platform.two.url)
    story.tell("move start look")
    story.platform.hosts(one=story.platform.one.url, two=story.platform.two.url)

    async def work():
        while await folders.had_data(story.console.store, APP, "one"):
            await asyncio.sleep(0.01)

    leading(story, work)
    story.tell("try_other stale")


@pytest.mark.parametrize("seed", range(4))
@pytest.mark.parametrize("database", [False, True])
def test_only_the_current_data_starts_whatever_happens(platform, tmp_path, database, seed):
    """`current`: the host with the newest data, or None while that is lost."""
    platform.console = replace(platform.console, shared=Shared(0))
    story, chance = Story(platform, tmp_path, database=database), random.Random(seed)
    story.tell(USED)
    current = story.host
    for _ in range(10):
        if current == story.host:
            event = chance.choice(["delete", "reinstall", "move", "forget", "unmount"])
        else:
            event = chance.choice(["accept", "restore"] if current is None else ["return"])
        if event in ("move", "forget"):
            other = Folder((platform.one if story.host == "two" else platform.two).root, APP)
            with loss.removing(other):
                other.erase(other.withdraw())
            story.tell("move look")
            current = story.host
            story.tell("try_other" * (event == "forget"))
        elif event == "unmount":
            story.tell("unmount down mount")
        else:
            story.tell({"return": "place"}.get(event, event))
            current = None if event in ("delete", "reinstall") else story.host
        if current == story.host:
            story.tell("start write fine")
        else:
            story.down("")
            story.lost()
        shutil.rmtree(story.folder.beside(f"before-{TIME}").path, ignore_errors=True)


def database_spec():
    file = {"name": "db", "team": "shop", "image": "postgres"}
    app = definition.read(json.dumps(file), "", "")
    return Spec(application=replace(app, labels={"utopia-database": "postgres:15"}))


def test_why_shows_the_way_to_the_current_folder(story, monkeypatch):
    monkeypatch.setattr(lost_data, "_SECONDS", 30)
    story.tell(f"{USED} move try_other")
    way = f"utopia data restore left-behind --to two -a {APP}"
    assert way in str(asyncio.run(lost_data.obstacle(story.console, story.app)).next)
    with pytest.raises(ConsoleError, match="has moved from one to two"):
        asyncio.run(move_plan._size(story.console, APP, "one", database_spec()))
    loss.leave(Folder(story.platform.two.root, APP), "three")
    assert asyncio.run(lost_data.find(story.console, story.app)) == lost_data.Loss("one", moved_to="three")


def test_a_returned_disk_ends_the_schedulers_delay(story, monkeypatch, caplog):
    for name in ("LOOK_SECONDS", "BUSY_SECONDS", "LEAST_PAUSE"):
        monkeypatch.setattr(console_loss, name, 0.01)
    story.tell(f"{USED} unmount")

    async def work():
        while "was lost" not in caplog.text:
            await asyncio.sleep(0.01)
        assert not story.console.marathon.asked[f"/v2/queue/{APP}/delay"]
        story.mount()
        while not story.console.marathon.asked[f"/v2/queue/{APP}/delay"]:
            await asyncio.sleep(0.01)

    leading(story, work)


def test_accept_keeps_the_remains_and_restarts_the_server_at_once(story):
    story.document["tasks"] = [{"id": "t", "host": "one", "state": "TASK_RUNNING"}]
    story.tell(f"{USED} empty lock")
    assert story.platform.send("POST", f"{DB}/accept?may_be_empty=true")[0] == 409
    story.accept()
    assert not story.folder.path.exists()
    assert [each.name for each in story.folder.root.glob("shop/db@before-*/*")] == ["server.lock"]
    story.tell(USED)
    assert story.platform.send("POST", f"{DB}/accept")[1]["accepted"] is False
    asked = story.console.marathon.asked
    assert (asked[f"/v2/apps/{APP}/tasks"], asked[f"/v2/queue/{APP}/delay"]) == (1, 1)


def test_an_absent_zookeeper_is_no_empty_record(story, monkeypatch):
    story.tell(f"{USED} reinstall")
    with monkeypatch.context() as patch:
        patch.setattr(story.console.store, "get", AsyncMock(side_effect=AwayError("ZooKeeper", "no connection")))
        story.fine()
    story.lost()


def test_why_names_the_loss_without_an_instance_and_advises_no_rollback(story, monkeypatch):
    monkeypatch.setattr(lost_data, "_SECONDS", 30)
    story.tell(f"{USED} reinstall")
    story.document["lastTaskFailure"] = {"host": "one", "version": "v1", "state": "TASK_FAILED", "message": "exit"}
    found = asyncio.run(lost_data.find(story.console, story.app))
    previous = Release(release=1, id="", by="dev1")
    answer = json.dumps(why.explain(why.Situation(app=story.app, now=0, loss=found, previous=previous)))
    assert "rollback" not in answer
    for text in (lost_data.SHORT, "stays down", f"database restore {APP}", f"database accept {APP}"):
        assert text in answer
    assert "restore" not in str(lost_data.explained(story.app, found, has_backups=False))


def test_an_emptied_database_cannot_move(story):
    story.tell(f"{USED} empty")
    with pytest.raises(ConsoleError, match="was lost"):
        asyncio.run(move_plan._size(story.console, APP, "one", database_spec()))


def test_a_backup_fails_if_the_folder_is_emptied_meanwhile(story):
    story.tell(USED)
    stream = loss.unless_lost(story.folder, live.pack(story.folder.path))
    next(stream)
    story.empty()
    assert json.loads(list(stream)[-1]) == {"error": "the folder was lost while it was read"}
