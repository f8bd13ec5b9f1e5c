"""A command of the developer stays. The report names what it cannot do."""

import pytest
from samples import source_folders

from utopia.init.dockerfiles.project import Project
from utopia.init.frameworks import needs

ROUTER = "import django\napplication = ProtocolTypeRouter({'websocket': router})"


def of(folder, command, files, config=None):
    project = Project(source_folders.write(folder, {"requirements.txt": ""} | files), command)
    return needs.of(project, "FROM python", {"name": "cart", "config": config or {}})


@pytest.mark.parametrize(
    ("command", "files", "config", "blocks"),
    [
        ("gunicorn app:app", {}, {}, True),
        ("gunicorn -w 4 app:app", {}, {}, True),
        ("./start.sh", {"start.sh": "exec gunicorn app:app"}, {}, True),
        ("gunicorn --threads=4 app:app", {}, {}, False),
        ("gunicorn -k gevent app:app", {}, {}, False),
        ("gunicorn app:app", {"gunicorn.conf.py": "threads = 4"}, {}, False),
        ("gunicorn app:app", {}, {"GUNICORN_CMD_ARGS": "--threads 4"}, False),
        ("uvicorn app:app", {}, {}, False),
    ],
)
def test_a_worker_that_an_upload_blocks_is_named(command, files, config, blocks, tmp_path):
    assert ("add `--threads 8`" in str(of(tmp_path, command, files, config).notes)) == blocks


@pytest.mark.parametrize(("command", "fails"), [("gunicorn shop.wsgi", True), ("daphne shop.asgi:application", False)])
def test_websockets_behind_wsgi_are_named(command, fails, tmp_path):
    found = of(tmp_path, command, {"requirements.txt": "django\nchannels", "shop/asgi.py": ROUTER})
    assert ("the WebSockets of shop/asgi.py:2 cannot connect" in str(found.notes)) == fails


@pytest.mark.parametrize("code", [ROUTER, "import fastapi\n@app.websocket('/chat')"])
@pytest.mark.parametrize(("more", "asks"), [("uvicorn", True), ("uvicorn[standard]", False), ("wsproto", False)])
def test_uvicorn_gets_its_library_for_websockets(code, more, asks, tmp_path):
    found = of(tmp_path, "uvicorn main:app", {"requirements.txt": f"fastapi\nchannels\n{more}", "main.py": code})
    assert (("websockets",) in [each.lines for each in found.changes]) == asks


def test_a_check_of_origins_that_our_host_names_switch_off_is_named(tmp_path):
    files = {
        "manage.py": "import django\nos.environ.setdefault('DJANGO_SETTINGS_MODULE', 'shop.settings')",
        "shop/settings.py": "ALLOWED_HOSTS = []",
        "shop/asgi.py": "AllowedHostsOriginValidator(router)",
    }
    assert "shop/asgi.py:1 lets any site open WebSockets" in str(of(tmp_path, "daphne shop.asgi:app", files).notes)
