"""An nginx that serves an application's folders gets lines to paste, and is not refused."""

import ast
import random

import pytest

CONFIG = """upstream app { server web:8000; }
server {
    location / {  # a { in a comment
        proxy_pass http://app;
        proxy_set_header Host $host;
    }
    %s
}
"""
ALIAS = "location /media/ { alias /srv/files/; }"
DJANGO = {
    "requirements.txt": "django\n",
    "manage.py": 'import os\nos.environ.setdefault("DJANGO_SETTINGS_MODULE", "shop.settings")\nimport django\n',
    "shop/settings.py": 'ROOT_URLCONF = "shop.urls"\n',
    "shop/urls.py": "urlpatterns = []\n",
}


@pytest.fixture
def drafts(convert):
    def converted(rule=ALIAS, code=DJANGO, config=CONFIG, image="nginx"):
        services = {
            "web": {"build": "back", "expose": [8000], "volumes": ["media:/app/media"]},
            "proxy": {"build": "front", "ports": ["81:80"], "depends_on": ["web"], "volumes": ["media:/srv/files"]},
        }
        files = {f"back/{name}": text for name, text in {"Dockerfile": "FROM a\n", **code}.items()}
        files |= {"front/Dockerfile": f"FROM {image}\nCOPY a.conf /etc/nginx/conf.d\n", "front/a.conf": config % rule}
        return convert({"services": services, "volumes": {"media": {}}, "files": files})

    return converted


def pasted(draft, name):
    lines = (draft.folder / name).read_text().splitlines()
    for each in (each for each in draft.changes if each.file == name):
        at = each.line - 1 if each.line else len(lines)
        lines[at : at + each.replaces] = each.lines
    return "\n".join(lines)


@pytest.mark.parametrize(
    ("rule", "url", "folder"),
    [
        (ALIAS, "media", "/app/media"),
        ("location ^~ /a {\n root /srv/files;\n }", "a", "/app/media/a"),
        ("root /srv;\n location /files/ { expires 1d; }", "files", "/app/media"),
    ],
)
def test_the_application_takes_over_the_folder(rule, url, folder, drafts):
    web, proxy = drafts(rule)
    assert (web.is_refused, proxy.is_refused) == (False, False)
    assert (web.settings["data"], proxy.settings["data"]) == ("/app/media", [])
    config, urls = " ".join(pasted(proxy, "front/a.conf").split()), pasted(web, "back/shop/urls.py")
    assert "{ proxy_set_header Host $http_host; if (!-f $request_filename) { proxy_pass http://app; }" in config
    assert "$host" not in config
    assert f'r"^{url}/(?P<path>.+)$", serve, {{"document_root": "{folder}"}}' in urls
    ast.parse(urls)


@pytest.mark.parametrize(
    ("name", "text", "expected"),
    [
        ("a.py", "def make():\n    site = Flask(\n        ')')\n    return site\n", '    site.add_url_rule("/media/<'),
        ("a.py", "api: FastAPI = FastAPI()\n", 'api.mount("/media", StaticFiles(directory="/app/media"'),
        ("a.js", "const app = express();\napp.listen(1)\n", 'app.use("/media", express.static("/app/media"));\napp.l'),
        ("a.go", "func main() {\n\tr := gin.Default()\n}\n", '\tr.Static("/media", "/app/media")\n}'),
    ],
)
def test_other_frameworks(name, text, expected, drafts):
    marker = {"a.py": {"requirements.txt": ""}, "a.js": {"package.json": "{}"}, "a.go": {"go.mod": "module a\n"}}
    code = pasted(drafts(code={name: text, **marker[name]})[0], f"back/{name}")
    assert expected in code
    assert name != "a.py" or ast.parse(code)


@pytest.mark.parametrize("name", ["shop/urls.py", "a.py"])
def test_a_second_run_repeats_no_pasted_line(name, drafts):
    code = DJANGO if name in DJANGO else {"requirements.txt": "", name: "app = Flask('a')\nb = 1\n"}
    web, proxy = drafts(code=code)
    rule = pasted(proxy, "front/a.conf").partition("$http_host;\n    }")[2].removesuffix("}")
    web, proxy = drafts(rule, code | {name: pasted(web, f"back/{name}")})
    assert (web.is_refused, proxy.is_refused, proxy.settings["data"]) == (False, False, [])
    assert not any("/media" in str(each.lines) for each in (*web.changes, *proxy.changes))


def test_an_unknown_framework_gets_the_paths(drafts):
    assert "let it serve /media/ from /app/media" in str(drafts(code={})[0].notes)


@pytest.mark.parametrize(
    "rule",
    [
        "",
        "location /media/ { internal; alias /srv/files/; }",
        "location ~ \\.png$ { root /srv/files; }",
        'location /"+x+"a { alias /srv/files; }',
        f"{ALIAS} ssl_certificate /srv/files/a.crt;",
    ],
)
def test_any_other_use_of_the_folder_is_refused(rule, drafts):
    assert [each.is_refused for each in drafts(rule)] == [True, True]


def test_any_configuration_keeps_the_folder_in_the_application(drafts):
    chance = random.Random(64)
    words = ["{", "}", ";", "location", "/a", "alias", "root", "/srv/files", '"', "#", "\n", "proxy_pass", ALIAS]
    for _ in range(15):
        assert drafts(" ".join(chance.choices(words, k=40)), {})[0].settings["data"] == "/app/media"


@pytest.mark.parametrize("image", ["nginxinc/nginx-unprivileged:1", "openresty/openresty"])
def test_other_builds_of_nginx(image, drafts):
    assert [each.is_refused for each in drafts(image=image)] == [False, False]


@pytest.mark.parametrize("rule", ["uwsgi_pass ${BACK}:9000;", "proxy_pass http://${BACK};"])
def test_a_template_gets_no_variable_that_envsubst_would_empty(rule, drafts):
    text = pasted(drafts(config=f"server {{\nlocation / {{ {rule} }}\n%s\n}}")[1], "front/a.conf")
    assert (text.count(rule), text.count("$")) == (2, 2)
    _, again = drafts(text, config="%s")
    assert (again.is_refused, again.changes) == (False, [])
