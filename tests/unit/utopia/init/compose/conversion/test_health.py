"""A service gets the check that Docker would run: from its base image, its Dockerfile and the Compose file."""

import pytest

from utopia.init.compose.conversion import converting
from utopia.init.compose.conversion.images import Image
from utopia.init.compose.conversion.seen import Seen

BASE = Image(name="base", is_known=True, check={"test": ("CMD", "base-check"), "interval": 7, "start_period": 900})
OWN = "HEALTHCHECK --interval=2s --timeout=1m --start-period=20m --retries=5 \\\n CMD curl -f localhost/ready || exit 1"
OF_BASE = {"command": "base-check", "every": "7s", "timeout": "30s", "start": "921s"}
OF_OWN = {"command": "curl -f localhost/ready || exit 1", "every": "2s", "timeout": "60s", "start": "1210s"}


@pytest.fixture
def converted(load):
    def run(dockerfile, healthcheck="{}", seen=None):
        compose = f"services: {{a: {{build: ., healthcheck: {healthcheck}}}}}"
        project = load({"compose.yaml": compose, "Dockerfile": dockerfile})
        (draft,) = converting.convert(project, project.folder, "shop", {"base": BASE}.get, seen=seen and {"a": seen})
        health = {key: value for key, value in draft.settings.get("health", {}).items() if key != "failures"}
        return health, " ".join(note.reason for note in draft.notes if note.kind == "left out")

    return run


@pytest.mark.parametrize(
    ("dockerfile", "healthcheck", "expected"),
    [
        ("FROM base", "{}", OF_BASE),
        (f"FROM base\n{OWN}", "{}", OF_OWN),
        (f"FROM other AS first\n{OWN}\nFROM first", "{}", OF_OWN),
        (f"FROM other\n{OWN}\nFROM base", "{}", OF_BASE),
        ("FROM base\nHEALTHCHECK NONE", "{}", {}),
        (f"FROM base\n{OWN}", "{disable: true}", {}),
        (f"FROM base\n{OWN}", "{test: [NONE]}", {}),
        (f"FROM base\n{OWN}", "{timeout: 3s}", OF_OWN | {"timeout": "3s"}),
        ("FROM base", "{test: [CMD, check, a b]}", OF_BASE | {"command": "check 'a b'"}),
        ('FROM base\nSHELL ["bash", "-c"]', "{test: a || b}", OF_BASE | {"command": "bash -c 'a || b'"}),
        (
            'FROM base\nhealthcheck cmd ["check", "$A"]',
            "{}",
            {"command": "check '$A'", "every": "30s", "timeout": "30s", "start": "600s"},
        ),
    ],
)
def test_the_written_check_holds(dockerfile, healthcheck, expected, converted):
    assert converted(dockerfile, healthcheck) == (expected, "")


@pytest.mark.parametrize(
    ("dockerfile", "healthcheck", "seen", "reason"),
    [
        (f"FROM scratch\n{OWN}", "{}", None, "with `sh`, which the image lacks"),
        ("FROM other", "{interval: 1s}", None, "the image could not be inspected"),
        ("FROM other\nHEALTHCHECK CMD curl localhost:81", "{}", Seen(failing=180), "never passed in the trial"),
    ],
)
def test_a_check_that_cannot_hold_is_reported(dockerfile, healthcheck, seen, reason, converted):
    health, left_out = converted(dockerfile, healthcheck, seen)
    assert (health, reason in left_out) == ({}, True)


@pytest.mark.parametrize(("dockerfile", "healthcheck"), [("FROM base", "{}"), ("FROM other", "{test: own}")])
def test_a_failing_check_stays_in_its_start_period_or_if_the_service_has_it(dockerfile, healthcheck, converted):
    assert "command" in converted(dockerfile, healthcheck, Seen(failing=180))[0]
