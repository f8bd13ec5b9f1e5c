"""The server of a generated Dockerfile follows the project's files, and no slow client blocks it."""

import pytest
from samples import source_folders

from utopia.init.dockerfiles import languages
from utopia.init.dockerfiles.project import Project

BOTH = "WSGI_APPLICATION = 'shop.wsgi.application'\nASGI_APPLICATION = 'shop.asgi.application'"
DJANGO = {"manage.py": "", "shop/wsgi.py": "", "shop/asgi.py": "", "shop/settings.py": ""}
FLASK = {"app.py": "app = Flask(a)"}


def draft(folder, files, packages=""):
    return languages.draft(
        Project(source_folders.write(folder, files | {"requirements.txt": "\n".join(packages.split())}))
    )


@pytest.mark.parametrize(
    ("packages", "files", "server", "target"),
    [
        ("", {}, "gunicorn", "shop.wsgi:application"),
        ("gunicorn uvicorn", {}, "gunicorn", "shop.wsgi:application"),
        ("channels daphne", {"shop/settings.py": BOTH}, "daphne", "shop.asgi:application"),
        ("channels[daphne]", {}, "daphne", "shop.asgi:application"),
        ("channels gunicorn uvicorn", {}, "uvicorn", "shop.asgi:application"),
        ("uvicorn", {}, "uvicorn", "shop.asgi:application"),
        ("", {"shop/settings.py": "ASGI_APPLICATION = 'shop.asgi.app'"}, "uvicorn", "shop.asgi:app"),
        ("channels", {"shop/settings.py": "ASGI_APPLICATION = 'shop.routing.app'"}, "daphne", "shop.asgi:application"),
        ("", {"shop/settings.py": "WSGI_APPLICATION = 'shop.wsgi.app'"}, "gunicorn", "shop.wsgi:app"),
        ("", {"gunicorn.conf.py": "worker_class = 'uvicorn_worker.Worker'"}, "gunicorn", "shop.asgi:application"),
    ],
)
def test_django_starts_as_its_files_say(packages, files, server, target, tmp_path):
    made = draft(tmp_path, DJANGO | files, packages)
    assert (made.command.split()[0], made.command.split()[-1]) == (server, target)
    assert (f"-dir {server}\n" in made.dockerfile) == (server not in packages.split())


def test_daphne_finds_a_project_in_a_subfolder(tmp_path):
    made = draft(tmp_path, {f"src/{name}": text for name, text in DJANGO.items()}, "channels daphne")
    assert "PYTHONPATH=src exec daphne" in made.dockerfile


@pytest.mark.parametrize("files", [DJANGO, FLASK, {"app.py": "app = Bottle()"}, {"app.py": "def create_app():"}])
def test_gunicorn_gets_threads(files, tmp_path):
    assert draft(tmp_path, files, "flask").command.startswith("gunicorn --threads 8 ")


@pytest.mark.parametrize(
    ("own", "lacks"),
    [("threads = 2", "--threads"), ("worker_class = 'gevent'", "--threads"), ("wsgi_app = 'a'", ":app")],
)
def test_no_option_beats_the_settings_of_gunicorn(own, lacks, tmp_path):
    assert lacks in draft(tmp_path, FLASK).command
    assert lacks not in draft(tmp_path, {"gunicorn.conf.py": own}).command


@pytest.mark.parametrize("server", ["hypercorn", "granian", "waitress", "uwsgi", "gunicorn"])
def test_a_server_that_is_passed_over_is_named(server, tmp_path):
    notes = str(draft(tmp_path, FLASK, server).notes)
    assert (f"name {server}, but the Dockerfile starts gunicorn" in notes) == (server != "gunicorn")
