"""Which .env files, keys and databases a build would copy."""

import pytest
from samples import source_folders

from utopia.client.machine import build_context, recipe
from utopia.init import source
from utopia.model.definition import Build

ALL = [".env", ".env.production", "web/.env"]


@pytest.mark.parametrize(
    ("text", "ignored", "expected"),
    [
        ("COPY . .", "", ALL),
        ('copy --chown=app ["./", "/app"]', "# .env\n\n.env.example\n[z-a]", ALL),
        ("ADD web /app", "", ["web/.env"]),
        ("COPY a.txt .env* /app/", "", ALL[:2]),
        ("COPY app.py .\nCOPY --from=build . .", "", []),
        ("COPY . .", ".env", ALL[1:]),
        ("COPY . .", "\ufeff/.env*\r\nweb/\r\n", []),
        ("COPY . .", "**/.[d-f]nv", [".env.production"]),
        ("COPY . .", "*\n!web", ["web/.env"]),
        ("COPY . .", "!web\n*", []),
    ],
)
def test_copy_and_dockerignore_decide(text, ignored, expected, tmp_path):
    (tmp_path / "web").mkdir()
    (tmp_path / "venv.env").mkdir()
    for name in (*ALL, ".env.example"):
        (tmp_path / name).touch()
    (tmp_path / ".dockerignore").write_bytes(ignored.encode())
    assert build_context.copied_env_files(tmp_path, tmp_path, tmp_path / "Dockerfile", text) == expected


def test_the_ignore_file_of_a_dockerfile_replaces_that_of_the_context(tmp_path):
    (tmp_path / ".dockerignore").write_text(".env")
    (tmp_path / "Dockerfile.dockerignore").touch()
    assert not build_context.is_ignored(tmp_path, tmp_path / "Dockerfile", ".env")


KEY = "-----BEGIN " + "PRIVATE KEY-----"
LOCAL = {"instance/app.db": "", "db.sqlite3": "", "db.sqlite3-wal": "", "a [1].duckdb": "", "client.p12": ""}
LOCAL |= {"key.pem": KEY, "deploy/id_rsa": KEY, "config/service-account.json": f'{{"private_key": "{KEY}"}}'}
SHARED = {"ca.pem": "-----BEGIN CERTIFICATE-----", "places.db": "", "keys.json": "{}", "main.py": ""}


@pytest.fixture
def repository(tmp_path):
    index = {".git/index": "DIRC..db.sqlite3\0..key.pem\0..places.db\0", "node_modules/a/test.pem": KEY}
    return source_folders.write(tmp_path, LOCAL | SHARED | index)


def test_a_build_warns_of_keys_and_local_databases(repository):
    (repository / "Dockerfile").write_text("COPY . .")
    assert set(build_context.copied_local_files(repository, repository / "Dockerfile", "COPY . .")) == LOCAL.keys()
    assert build_context.copied_local_files(repository, repository / "Dockerfile", "COPY main.py .") == []
    assert "copies keys or local databases" in next(recipe.of(repository, Build()).warnings())


def test_the_written_dockerignore_keeps_out_those_and_later_ones(repository):
    draft = source.drafted(repository, "", "")
    (repository / ".dockerignore").write_text(draft.dockerignore)
    names = [*LOCAL, "later.sqlite", "tls/later.key", *SHARED]
    assert [name for name in names if not build_context.is_ignored(repository, repository / "a", name)] == [*SHARED]
    assert "stay out of the image" in draft.notes[-1]
