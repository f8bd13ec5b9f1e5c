"""`bootstrap uninstall` knows all that the states put on a host. If this fails, extend the component.yaml."""

import re
import shutil
from pathlib import Path

import pytest
from stand_ins.folder_host import FolderHost

from bootstrap.base import paths
from bootstrap.operations.uninstall import footprint
from bootstrap.operations.uninstall.on_host import units
from bootstrap.preflight import shared
from bootstrap.salt import files as salt_files
from bootstrap.salt.keys import KeyPair
from bootstrap.topology import config, role_table

MERGED = {path for entry in shared.table().values() for path in entry.get("merged", ())}
NO_WRITERS = {"znode", "releases", "originals", "machine", "absent", "exists"}
KEYS = KeyPair(b"private", b"public")
DEBIAN = {
    "/etc",
    "/etc/systemd",
    "/etc/systemd/system",
    "/opt",
    "/run",
    "/srv",
    "/var",
    "/var/cache",
    "/var/lib",
    "/var/log",
}
OF_USERS = ("utopia-kept", "utopia-own-backups")  # they stay, like `data`


class QuickHost(FolderHost):
    """Deletes without starting a thousand programs."""

    def run(self, *words):
        if words[0] != "rm":
            return super().run(*words)
        path = Path(words[-1])
        return shutil.rmtree(path) if path.is_dir() and not path.is_symlink() else path.unlink()


@pytest.fixture(scope="module")
def order():
    return footprint.order(config.load("prod"))


def chunks_of(answer):
    return [*answer["chunks"], *(chunk for chunks in answer["extra"].values() for chunk in chunks)]


def written(answer):
    """Return the files of a node, with one in each folder that its services or commands fill."""
    found = {}
    for chunk in chunks_of(answer):
        name, kind = chunk["name"], f"{chunk['state']}.{chunk['fun']}"
        if kind == "file.symlink":
            found[name] = f"->{chunk['target']}"
        elif kind == "command.linked":
            found |= {f"/usr/local/bin/{command}": f"->{name}" for command in chunk["commands"]}
        elif kind == "once.run":
            found |= {f"{path}/unpacked": "x" for path in re.findall(r"mv -T \S+ ([^\s;]+)", name)} | {
                chunk["mark"]: ""
            }
        elif kind == "file.directory":
            found[f"{name}/"] = ""
        elif kind == "archive.extracted":
            found[f"{name}/unpacked"] = "x"
        elif name.startswith("/") and NO_WRITERS.isdisjoint(kind.split(".")):
            found[name] = answer["files"].get(name) or str(chunk.get("contents", "x"))
    for text in answer["files"].values():
        folders = re.findall(r"(?m)^StateDirectory=(\S+)", text)
        found |= {f"/var/lib/{folder}/state": "x" for folder in folders if folder not in OF_USERS}
    return {path: content for path, content in found.items() if path not in MERGED}


def of_salt():
    master = salt_files.master("admin-1", KEYS, "password", address="10.0.0.1", port=8000, nodes=1)
    minion = salt_files.minion("admin-1", KEYS, b"key", b"ca", master="10.0.0.1", nodes=1)[0]
    files = {**master, **minion, **salt_files.pillar({}, {}), **salt_files.tls((b"a", b"b")), **salt_files.peers({})}
    return {path: content.decode() for path, (content, _) in files.items()}


def test_nothing_that_a_state_writes_is_left(rendered, order, tmp_path):
    kinds = {frozenset(chunk["__sls__"] for chunk in answer["chunks"]): answer for answer in rendered.values()}
    seen, left = set(), set()
    for number, answer in enumerate(answer for sls, answer in kinds.items() if sls):
        files = written(answer)
        if files.keys() - seen:
            seen |= files.keys()
            host = QuickHost(tmp_path / str(number))
            host.put(files | of_salt())
            assert host.uninstall(order)["left"] == {}
            left |= {path.rstrip("/") for path in host.find("/**")} - {"", *DEBIAN}
            left -= {path for path in left if path.startswith("/usr") and host.at(path).is_dir()}
    assert len(seen) > 200
    assert left == set()


def test_each_user_and_package_is_known(rendered, order):
    chunks = [chunk for answer in rendered.values() for chunk in chunks_of(answer)]
    parts = (order["platform"], *order["components"].values(), *order["packages"].values())
    accounts = {chunk["name"] for chunk in chunks if chunk["state"] in ("user", "group", "account")}
    assert accounts - {user for part in parts for user in part["users"]} == set()
    installs = [chunk for chunk in chunks if chunk["state"] == "pkg" and "sources" not in chunk]
    assert {name for chunk in installs for name in chunk.get("pkgs", [chunk["name"]])} - order[
        "packages"
    ].keys() == set()


def test_each_service_that_a_state_starts_is_stopped(rendered, order):
    started = {c["name"] for answer in rendered.values() for c in chunks_of(answer) if c["fun"] == "running"}
    known = {unit for each in order["components"].values() for unit in (*each["written_units"], *each["started_units"])}
    unknown = {name for name in started if known.isdisjoint((name, f"{name}.service"))}
    assert unknown == {"chrony", "containerd", "docker"}  # these go with their packages, or stay for the owner


def test_each_table_of_packet_rules_is_known():
    sources = [*paths.SALT.glob("*/files/*"), *(paths.CHECKOUT / "services").rglob("*.py")]
    texts = "\n".join(file.read_text() for file in sources if file.is_file())
    assert set(re.findall(r"\b((?:inet|ip6?|bridge) utopia[\w-]*)", texts)) == set(units.TABLES)


def test_each_folder_of_the_role_table_is_known():
    rows = footprint.table()["components"]
    known = {f"{name}.{setting}" for name, row in rows.items() for setting in row.get("folders", ())}
    kept = {f"{name}.{path.partition('/')[0]}" for name, row in rows.items() for path in row.get("backups", ())}
    listed = {setting for role in role_table.shipped().values() for setting in role.folders}
    assert listed - known - kept == {"docker.config.data-root"}  # Docker itself deletes what is ours there
