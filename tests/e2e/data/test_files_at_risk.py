"""On the cluster, no file is lost silently: with the sandboxed server of an agent, and the registry's images."""

import json
import sqlite3
import subprocess
import sys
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


def test_the_refusal_leads_to_a_folder_that_keeps_the_files(local, tmp_path):
    def utopia(*words, status=0):
        done = subprocess.run([UTOPIA, *words], input=b"", capture_output=True, cwd=tmp_path, timeout=600, check=False)
        assert done.returncode == status, done
        return done.stderr if status else done.stdout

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
        utopia("exec", "--", "sh", "-c", "mkdir store media; cat seed > store/notes; echo a | tee out.log media/a.png")
        eventually(lambda: at_risk().get("folders"), 120, "the status names no file")
        assert b"deletes the database file /app/store/notes" in utopia("status")

        refusal = utopia("restart", "--yes", status=3)
        assert b"data: [/app/store, /app/media]" in refusal and b"discard: [/app/store, /app/media]" in refusal

        define(data="/app")
        assert b"`data` hides the image's code in /app" in utopia("plan")

        define(discard="/app/media")
        assert b"No instance restarts" in utopia("deploy")
        assert b"data: /app/store " in utopia("restart", status=3)

        define(data="/app/store", discard="/app/media")
        assert b"/app/store gets its files" in utopia("deploy")
        utopia("exec", "--", "sh", "-c", "echo a > store/more; mkdir media; echo a > media/a.png")  # as user 70
        assert b"DELETES" not in utopia("restart")
        assert utopia("exec", "--", "cat", "store/notes") == (tmp_path / "seed").read_bytes()

        utopia("exec", "--", "sh", "-c", "mkdir media; echo b > media/b.png")
        define(data=["/app/store", "/app/media"])
        utopia("deploy")
        assert utopia("exec", "--", "cat", "store/more", "media/b.png") == b"a\nb\n"
        eventually(lambda: not at_risk(), 120, "the status still warns")
    finally:
        for words in (("remove", "--yes"), ("data", "remove", "--yes")):
            subprocess.run([UTOPIA, *words], cwd=tmp_path, timeout=600, check=False)
