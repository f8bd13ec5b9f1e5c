"""Real servers keep their rows through a kill, a restore, an import and an upgrade, within the least memory."""

from __future__ import annotations

import subprocess
import uuid
from contextlib import contextmanager
from dataclasses import replace
from functools import cache

import pytest
from samples.debian_image import base

from bootstrap.base import engine as docker_engine
from utopia import definition
from utopia.databases import building, server
from utopia.definition.databases import ENGINES
from utopia.errors import UtopiaError
from utopia.machine import container, docker, local

pytestmark = [pytest.mark.services, pytest.mark.nightly, pytest.mark.timeout(1800)]

TEXT = "tea ü🍵"
REMOTE = {  # with the password in $1
    "postgres": "PGPASSWORD=$1 /usr/lib/postgresql/$VERSION/bin/psql -h $HOSTNAME -U app -c 'SELECT 1'",
    "mariadb": "MYSQL_PWD=$1 mariadb -h $HOSTNAME -u app app -e 'SELECT 1'",
    "redis": "redis-cli -e -u redis://default:$1@$HOSTNAME/0 dbsize",
}


@cache
def image(engine, tag):
    docker_engine.ensure(lambda _node, _text: None)
    return building.build(engine, tag, base(), docker.silent)


class Database:
    def __init__(self, engine):
        self.engine, (self.old, self.new) = engine, ENGINES[engine].versions
        name, memory = f"db-{uuid.uuid4().hex[:8]}", ENGINES[engine].least_memory
        self.server = server.Server(team="test", name=name, engine=engine, version=self.old, memory=memory)
        self.volume = f"utopia-test-{name}"

    @contextmanager
    def running(self, version=None, password="first-password"):
        """The end of the block kills the container."""
        version = version or self.old
        app = definition.read(replace(self.server, version=version).file(), "", "")
        options = local.options(app, {"PASSWORD": password.encode()})
        with container.started(image(self.engine, server.tag(self.engine, version, self.old)), options) as self.now:
            try:
                local.wait_until_healthy(self.now, app)
                yield self.now
            finally:
                print(log := "\n".join(self.now.last_lines(1000)))  # noqa: T201 - shown for a failed test only
            assert password not in log

    def exec(self, *words, given=b"", fails=False):
        command = ["docker", "exec", "-i", self.now.id, *words]
        done = subprocess.run(command, input=given, capture_output=True, check=False)
        assert bool(done.returncode) == fails, done.stderr.decode()
        assert b"Traceback" not in done.stderr, done.stderr.decode()
        return done.stdout

    def ask(self, sql, *redis):
        words = {"postgres": ["-Atc", sql], "mariadb": ["-Ne", sql], "redis": redis}[self.engine]
        return self.exec("database", "connect", *words).decode().splitlines()

    def add(self, text):
        self.ask(f"CREATE TABLE IF NOT EXISTS t (a text); INSERT INTO t VALUES ('{text}')", "rpush", "t", text)

    def rows(self):
        return self.ask("SELECT a FROM t", "lrange", "t", "0", "-1")

    def change_files(self, script):
        words = ["run", "--rm", f"--volume={self.volume}:/data", "--workdir=/data", image(self.engine, self.old)]
        docker.run([*words, "sh", "-ec", script], what=script)

    def restore(self):
        self.change_files("mv backup .saved; rm -r *; mv .saved/* .; rmdir .saved")


@pytest.fixture(params=ENGINES)
def database(request):
    made = Database(request.param)
    yield made
    docker.attempt(["volume", "rm", made.volume])


def test_a_base_with_only_a_sources_list_gets_both_releases(tmp_path):
    """Release 0.4.0 built such a base on Ubuntu."""
    docker_engine.ensure(lambda _node, _text: None)
    lines = """awk '/^URIs:/ {uri = $2} /^Suites:/ {for (i = 2; i <= NF; i++) print "deb", uri, $i, "main"}'"""
    convert = f"for file in $(ls); do {lines} $file >>../sources.list; rm $file; done"
    (tmp_path / "Dockerfile").write_text(f"FROM {base()}\nRUN cd /etc/apt/sources.list.d; {convert}\n")
    docker.run(["build", "--tag=utopia-test-debian:list", str(tmp_path)], what="no base image")
    for version in ENGINES["redis"].versions:
        built = building.build("redis", version, "utopia-test-debian:list", docker.silent)
        assert f"v={version}." in docker.run(["run", "--rm", built, "redis-server", "--version"], what="no Redis")


def test_a_kill_a_new_password_and_a_restore(database):
    with database.running():
        database.add(TEXT)
        database.exec("database", "backup")
        database.add("later")
        database.exec("database", "serve", fails=True)
    with database.running(password="second-password") as running:
        assert database.rows() == [TEXT, "later"]
        database.exec("sh", "-c", REMOTE[database.engine], "sh", "second-password")
        database.exec("sh", "-c", REMOTE[database.engine], "sh", "first-password", fails=True)
        running.stop(120)
        assert running.exit_status == 0
    database.restore()
    with database.running():
        assert database.rows() == [TEXT]


def test_an_import_replaces_all_or_nothing(database):
    with database.running():
        database.add(TEXT)
        database.ask("CREATE VIEW v AS SELECT * FROM t", "ping")
        dump = database.exec("database", "export")
        database.add("later")
        for wrong in (b"", dump[:-50], b"CREATE TABLE u (a text);\nnonsense;\n"):
            database.exec("database", "import", given=wrong, fails=True)
        assert database.rows() == [TEXT, "later"]
        former = database.exec("database", "import", given=dump.replace(b"`app`@", b"`root`@")).decode().strip()
        database.add("imported")
        assert database.ask("SELECT a FROM v", "lrange", "t", "0", "-1") == [TEXT, "imported"]
        imported = database.exec("database", "use", former).decode().strip()
        assert database.rows() == [TEXT, "later"]
        database.exec("database", "delete", former, fails=True)
        database.exec("database", "delete", imported)
        assert database.exec("database", "list").decode() == f"{former} in use\n"


def test_an_upgrade_keeps_the_old_data(database):
    with database.running() as running:
        database.add(TEXT)
        running.stop(120)
    with database.running(database.new):
        assert database.rows() == [TEXT]
        assert f"{database.new}." in "".join(database.ask("SELECT version()", "info", "server")[:2])
        database.add("new")
        database.exec("database", "import", given=database.exec("database", "export"))
        database.exec("database", "backup")
    with database.running():
        assert database.rows() == [TEXT]
    database.restore()
    with pytest.raises(UtopiaError) as refused, database.running():
        pass
    assert "there is no data of version" in refused.value.lines[-1]
    with database.running(database.new):
        assert database.rows() == [TEXT, "new"]


def test_a_backup_from_before_the_upgrade_is_converted(database):
    with database.running():
        database.add(TEXT)
        database.exec("database", "backup")
    database.restore()
    with database.running(database.new):
        assert database.rows() == [TEXT]
