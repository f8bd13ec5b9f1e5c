"""No service goes public with the secret key in its repository."""

import pytest

FILES = {
    "Dockerfile": "FROM a\n",
    "requirements.txt": "flask\n",
    "app.py": "import os, flask\nkey = os.environ.get('SECRET_KEY', 'top-secret!')\n",
}
WEB = {"build": ".", "ports": [8000]}


def test_a_server_and_its_worker_get_one_random_key(convert):
    case = {"services": {"web": WEB, "work": {"build": ".", "command": "work"}}, "files": FILES}
    web, work = convert(case)
    assert web.secrets == work.secrets != convert(case)[0].secrets
    assert (web.settings["secrets"], len(web.secrets["SECRET_KEY"])) == (["SECRET_KEY"], 64)
    assert web.settings["labels"] == {"utopia-generate": "SECRET_KEY+work/SECRET_KEY"}
    assert "keeps its default" not in str(web.notes)


@pytest.mark.parametrize(
    "services",
    [
        {"web": WEB | {"environment": {"SECRET_KEY": "mine"}}},
        {"web": WEB, "other": {"image": "a", "environment": {"KEY": "top-secret!"}}},
    ],
)
def test_what_the_user_wrote_stays(services, convert):
    assert convert({"services": services, "files": FILES})[0].generated == []


@pytest.mark.parametrize(("value", "warns"), [(None, True), ("", True), ("hunter2", True), ("my-own-1", False)])
def test_a_login_password_with_its_default_is_named(value, warns, convert):
    files = FILES | {"app.py": "import os, flask\nos.getenv('APP_PASSWORD', 'hunter2')"}
    (web,) = convert({"services": {"web": WEB | {"environment": {"APP_PASSWORD": value}}}, "files": files})
    assert ("`utopia secret set APP_PASSWORD -a shop/web`" in str(web.notes)) == warns
    assert "hunter2" not in str(web.notes)
