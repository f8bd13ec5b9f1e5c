"""What a built service stores outside its volumes is kept, or named."""

import pytest

DOCKERFILE = "FROM a\nWORKDIR /app\nCOPY . .\nCMD gunicorn shop.wsgi\n"
SETTINGS = 'DATABASES = {"default": {"ENGINE": "django.db.backends.sqlite3", "NAME": "%s"}}\n'
ON_SERVER = 'DATABASES = {"default": {"ENGINE": "django.db.backends.postgresql", "HOST": "db"}}\n'
FLASK = {"requirements.txt": "flask\n", "app.py": "import flask, sqlite3\ndb = sqlite3.connect('notes.db')\n"}


def django(name="db.sqlite3", more=""):
    return {
        "requirements.txt": "django\n",
        "manage.py": 'import os\nos.environ.setdefault("DJANGO_SETTINGS_MODULE", "shop.settings")\nimport django\n',
        "shop/settings.py": SETTINGS % name + more,
    }


@pytest.fixture
def web(convert):
    def converted(files, others=None, **more):
        services = {"web": {"build": ".", "ports": [8000], **more}, **(others or {})}
        return convert({"services": services, "files": {"Dockerfile": DOCKERFILE, **files}})[0]

    return converted


def moves(draft):
    return ["\n".join(each.lines) for each in draft.changes if "DELETES" in each.why]


def test_the_lines_move_djangos_file_into_data_where_the_release_migrates_it(web, monkeypatch):
    found, settings = web(django()), {}
    monkeypatch.setenv("SQLITE_DATABASE", found.settings["config"]["SQLITE_DATABASE"])
    exec(SETTINGS % "db.sqlite3" + moves(found)[0], settings)
    assert (found.settings["data"], settings["DATABASES"]["default"]["NAME"]) == ("/data", "/data/db.sqlite3")
    assert ("migrate" in str(found.additions), found.is_refused) == (True, False)
    again = web(django(more=moves(found)[0]))
    assert (again.settings["data"], moves(again)) == ("/data", [])


def test_another_framework_gets_its_line(web):
    found = web(FLASK)
    assert (found.settings["data"], found.settings["config"]["SQLITE_DATABASE"]) == ("/data", "/data/app.db")
    assert "SQLITE_DATABASE" in moves(found)[0]


def test_a_volume_or_a_server_keeps_it_already(web):
    in_volume = web(django("/srv/db/a.sqlite3"), volumes=["/srv/db"])
    with_server = web(django(more=ON_SERVER), {"db": {"image": "postgres"}}, depends_on=["db"])
    assert [(each.settings["data"], moves(each)) for each in (in_volume, with_server)] == [("/srv/db", []), ([], [])]


def test_several_instances_get_a_warning_and_no_release(web):
    found = web(django(), deploy={"replicas": 2})
    assert (found.settings["data"], found.additions, "DELETES" in str(found.notes)) == ([], [], True)


def with_uploads(more):
    models = {"shop/models.py": "picture = models.ImageField()\n"}
    base = "import os\nBASE_DIR = os.path.dirname(os.path.dirname(__file__))\n"
    return django(more=base + ON_SERVER + more) | models


SERVER = {"db": {"image": "postgres"}}


@pytest.mark.parametrize(
    ("root", "more", "data"),
    [
        ('os.path.join(BASE_DIR, "media")', {}, "/app/media"),
        ('os.path.join(BASE_DIR, "media")', {"volumes": ["/srv/other"]}, ["/srv/other", "/app/media"]),
        ('"/vol/web/media/"', {"volumes": ["/vol/web"]}, "/vol/web"),
        ('os.environ["MEDIA_DIR"]', {"environment": {"MEDIA_DIR": "/srv/files"}}, "/srv/files"),
    ],
)
def test_djangos_uploads_are_kept_in_their_place(root, more, data, web):
    found = web(with_uploads(f"MEDIA_ROOT = {root}\n"), SERVER, depends_on=["db"], **more)
    assert (found.settings["data"], moves(found), found.is_refused) == (data, [], False)


@pytest.mark.parametrize("line", ["", "MEDIA_ROOT = BASE_DIR\n"])
def test_uploads_among_the_code_move_into_data(line, web, monkeypatch):
    found, settings = web(with_uploads(line), SERVER, depends_on=["db"]), {}
    monkeypatch.setenv("DJANGO_MEDIA_ROOT", found.settings["config"]["DJANGO_MEDIA_ROOT"])
    exec("import os\n" + moves(found)[0], settings)
    assert (found.settings["data"], settings["MEDIA_ROOT"]) == ("/data", "/data/media")
    again = web(with_uploads(line + moves(found)[0]), SERVER, depends_on=["db"])
    assert (again.settings["data"], again.settings["config"], moves(again)) == ("/data", found.settings["config"], [])


def test_an_unknown_place_of_uploads_beside_a_volume_is_named(web):
    found = web(with_uploads("MEDIA_ROOT = place()\n"), SERVER, depends_on=["db"], volumes=["/srv/m"])
    assert (found.settings["data"], "unless MEDIA_ROOT is in /srv/m" in str(found.notes)) == ("/srv/m", True)


@pytest.mark.parametrize(("volume", "is_named"), [("/srv/other", True), ("/app/uploads", False)])
def test_uploads_outside_the_volume_are_named(volume, is_named, web):
    code = "import flask\nUPLOAD_FOLDER = 'uploads'\nflask.request.files\n"
    found = web(FLASK | {"app.py": code}, volumes=[volume])
    assert (found.settings["data"], "`data: [/srv/other, /app/uploads]`" in str(found.notes)) == (volume, is_named)


def test_a_server_that_django_ignores_keeps_nothing(web):
    found = web(django(), SERVER, depends_on=["db"])
    assert (found.settings["data"], "SQLITE_DATABASE" in moves(found)[0]) == ("/data", True)


def test_code_that_would_hide_the_packages_gets_the_line_that_copies_it(web):
    notes = web(django(), volumes=[".:/code", "/code/.venv"]).notes
    assert "add `COPY . /code` to the end of its Dockerfile" in str(notes)


@pytest.mark.parametrize("volumes", [[".:/app"], []])
def test_a_worker_that_shared_the_database_through_the_code_is_named(volumes, web):
    found = web(FLASK, {"worker": {"build": ".", "command": "work", "volumes": volumes}}, volumes=[".:/app"])
    assert ("worker cannot see these files" in str(found.notes)) == bool(volumes)


@pytest.mark.parametrize("volumes", [[], ["/srv/other"]])
def test_a_write_to_an_unknown_place_is_named(volumes, web):
    found = web(FLASK | {"app.py": "import flask\nopen(name, 'wb')\n"}, volumes=volumes, command="python app.py")
    assert "writes files at app.py:2" in str(found.notes)
