"""A password with a default in the code gets a warning, which never shows it."""

import pytest
from samples import source_folders

from utopia.init.dockerfiles.project import Project
from utopia.init.frameworks import needs

MANIFESTS = {"go": {"go.mod": "module a"}, "py": {"requirements.txt": "flask"}, "js": {"package.json": "{}"}}


def warnings(folder, suffix, text, dockerfile="FROM a", **given):
    source_folders.write(folder, MANIFESTS[suffix] | {f"main.{suffix}": text})
    found = needs.of(Project(folder), dockerfile, given)
    assert "hunter2" not in str(found)
    return [each for each in found.notes if "knows this password" in each]


@pytest.mark.parametrize("name", ["APP_PASSWORD", "ADMIN_PASS", "PASSWORD"])
@pytest.mark.parametrize(
    ("suffix", "text"),
    [
        ("go", 'p := os.Getenv("NAME")\nif p == "" {\n\tp = "hunter2"\n}'),
        ("go", 'p, ok := os.LookupEnv("NAME")\nif !ok {\n\tp = "hunter2"\n}'),
        ("go", 'if p := os.Getenv("NAME"); p != "" {\n\treturn p\n}\nreturn "hunter2"'),
        ("go", 'p := cmp.Or(os.Getenv("NAME"), "hunter2")'),
        ("py", 'p = os.getenv("NAME", "hunter2")'),
        ("py", 'p = os.getenv("NAME")\nif not p:\n    return "hunter2"'),
        ("js", "const p = process.env.NAME ?? 'hunter2'"),
        ("js", "let p = process.env.NAME\nif (!p) p = 'hunter2'"),
    ],
)
def test_a_default_is_named_until_the_variable_has_a_value(suffix, text, name, tmp_path):
    text = text.replace("NAME", name)
    (warning,) = warnings(tmp_path, suffix, text)
    assert f"`utopia secret set {name}`" in warning
    assert not warnings(tmp_path, suffix, text, secrets=[name])


def test_the_default_may_be_in_the_dockerfile(tmp_path):
    assert warnings(tmp_path, "js", "process.env.APP_PASSWORD", "FROM a\nENV APP_PASSWORD=hunter2")


@pytest.mark.parametrize("read", ["SMTP_PASS || 'hunter2'", "REQUIRE_PASSWORD || 'true'", "APP_PASSWORD || ''"])
def test_other_variables_are_not_named(read, tmp_path):
    assert not warnings(tmp_path, "js", f"const p = process.env.{read}")
