"""The comparison with Docker Compose fails for each difference without a line that names it."""

import pytest
from reference_compose import comparison, projects

from utopia.init.compose.conversion import converting, images
from utopia.init.compose.reading import loading
from utopia_lib.model import definition

SEEN = {
    "arguments": ["a b"],
    "user": [1, 1, [1]],
    "folder": "/app",
    "hostname": "own",
    "variable WHO": "0",
    "variable PORT": "80",
    "name api": {"8080": "1"},
    "content /srv/site/new.html": "12ab",
    "writable /srv/site": True,
    "checked": True,
    "check arguments": ["check"],
    "check interval": 12.4,
    "stop signal": "SIGINT",
    "stop time": 19.5,
}
OTHER = {str: "other", list: ["other"], dict: {"8080": "2"}, bool: False, float: 5.0}


@pytest.fixture
def usual(tmp_path):
    """Return the lines that any service with a check and with data gets."""
    service = "{image: a, expose: [80], healthcheck: {test: a}, volumes: [/data], stop_grace_period: 1s}"
    projects.write(tmp_path, {"compose.yaml": f"services: {{a: {service}}}"})
    (draft,) = converting.convert(loading.load(tmp_path, {}), tmp_path, "shop", lambda _: None)
    return [f"{kind} {key}: {reason}" for kind, key, reason in draft.notes]


@pytest.mark.parametrize("aspect", SEEN)
def test_the_usual_lines_excuse_no_change_and_no_loss(aspect, usual):
    for value in (OTHER[type(SEEN[aspect])], None):
        assert comparison.unnamed(SEEN, SEEN | {aspect: value}, usual) == [(aspect, SEEN[aspect], value)]


@pytest.mark.parametrize("more", [{"variable MESOS_SANDBOX": "/a"}, {"init": True}, {"name own": None}])
def test_a_usual_difference_needs_its_line(more, usual):
    compose = SEEN | {"name own": {"8080": "0"}}
    assert [len(comparison.unnamed(compose, compose | more, lines)) for lines in (usual, [])] == [0, 1]


def test_the_line_about_a_closed_environment_names_only_the_loss_of_net_raw(usual):
    docker, closed, fewer = ({"capabilities": each} for each in ("a80425fb", "a80405fb", "a80405fa"))
    assert comparison.unnamed(docker, closed, usual) == []
    assert comparison.unnamed(docker, closed, []) and comparison.unnamed(docker, fewer, usual)


@pytest.mark.parametrize(("keys", "seconds"), [("expose: [80]", 20), ("command: work", 60)])
def test_the_report_names_the_time_to_stop_that_the_file_gets(tmp_path, keys, seconds):
    projects.write(tmp_path, {"compose.yaml": f"services: {{a: {{image: a, {keys}}}}}"})
    (draft,) = converting.convert(loading.load(tmp_path, {}), tmp_path, "shop", lambda _: None)
    assert definition.read(converting.text(draft), "utopia.yaml", "local").update.stop == seconds
    assert any(f"has {seconds} s to stop" in note.reason for note in draft.notes)


def test_a_line_names_only_its_own_path_or_variable():
    lines = ["check volumes /srv/site: it starts without your files", "check environment.A: added: a secret"]
    compose = {"content /srv/site/a": "1", "content /srv/site2/a": "1"}
    found = comparison.unnamed(compose, {"variable A": "1", "variable AB": "1"}, lines)
    assert [each.aspect for each in found] == ["content /srv/site2/a", "variable AB"]


@pytest.mark.parametrize("seed", range(5))
def test_a_seed_gives_one_project_that_init_accepts(seed, tmp_path):
    project = projects.generate(seed, "a", "base", "run")
    assert project == projects.generate(seed, "a", "base", "run") != projects.generate(seed + 1, "a", "base", "run")
    projects.write(tmp_path, project.files)
    base = images.Image(name="base", is_known=True, entrypoint=("probe",), command=("a",))
    drafts = converting.convert(loading.load(tmp_path, {}), tmp_path, "shop", lambda _: base)
    assert [note for each in drafts for note in each.notes if note.kind == "refused"] == []
