"""On the cluster, no file is lost silently: with the sandboxed server of an agent, and the registry's images."""

import io
import json
import sqlite3
import subprocess
import sys
import tarfile
from contextlib import closing
from pathlib import Path

import pytest
import yaml
from harness.waiting import eventually
from samples.busybox_image import BASE, base_image  # noqa: F401

pytestmark = [pytest.mark.e2e, pytest.mark.nightly]

UTOPIA = str(Path(sys.executable).with_name("utopia"))
DOCKERFILE = f"""FROM {BASE}
WORKDIR /app
COPY --chown=70 seed .
RUN chown 70 /app
USER 70
CMD ["httpd", "-f", "-p", "8000"]
"""
SETTINGS = {"name": "notes", "team": "files", "port": 8000, "cpu": 0.1, "memory": 32, "update": {"watch": 0}}


def test_warnings_lead_to_a_folder_that_keeps_the_files(local, tmp_path):
    def utopia(*words, given=b""):
        done = subprocess.run(
            [UTOPIA, *words], input=given, capture_output=True, cwd=tmp_path, timeout=600, check=False
        )
        assert done.returncode == 0, done
        return done.stdout

    def define(**more):
        (tmp_path / "utopia.yaml").write_text(yaml.safe_dump({**SETTINGS, "health": "/seed", **more}))

    def at_risk():
        return json.loads(utopia("status", "--json")).get("files_at_risk", {})

    with closing(sqlite3.connect(tmp_path / "seed")) as connection:
        connection.execute("CREATE TABLE notes (text)")
    (tmp_path / "Dockerfile").write_text(DOCKERFILE)
    define()
    try:
        utopia("deploy")
        utopia("exec", "--", "sh", "-c", "mkdir store; cat seed > store/notes; echo a > out.log")
        eventually(lambda: at_risk().get("folders"), 120, "the status names no file")
        assert b"deletes the database file /app/store/notes" in utopia("status")

        define(data="/app")
        assert b"`data` hides the image's code in /app" in utopia("plan")

        define(data="/app/store")
        eventually(lambda: b"this DELETES notes" in utopia("plan"), 120, "the plan does not warn")
        saved = utopia(*at_risk()["rescue"].partition(" > ")[0].split()[1:])
        with tarfile.open(fileobj=io.BytesIO(saved)) as archive:
            assert "app/store/notes" in archive.getnames()

        assert b"hides" not in utopia("deploy")
        utopia("exec", "--", "tar", "-xf", "-", "-C", "/", given=saved)  # as user 70, in a path that the image lacks
        assert b"DELETES" not in utopia("restart")
        assert utopia("exec", "--", "cat", "store/notes") == (tmp_path / "seed").read_bytes()
        eventually(lambda: not at_risk(), 120, "the status still warns")
    finally:
        for words in (("remove", "--yes"), ("data", "remove", "--yes")):
            subprocess.run([UTOPIA, *words], cwd=tmp_path, timeout=600, check=False)
