"""Test the progress of an image's install steps."""

from bootstrap.base.process import Result
from bootstrap.drivers import baking

LOG = """\
[INFO    ] Running state [install java] at time 10:00:00.1
[INFO    ] Executing state pkg.installed for [install java]
[INFO    ] Running state [set -e; folder=$(mktemp -d)] at time 10:00:01.1
[INFO    ] Executing state once.run for [set -e; folder=$(mktemp -d)]
[INFO    ] Executing state cmd.run for [set -e
[ -d /opt ] || exit 1]
"""


def test_no_script_is_shown(monkeypatch):
    def stream(_command, on_line, **_options):
        for line in LOG.splitlines():
            on_line(line)
        return Result("docker", 0, "", "")

    said = []
    monkeypatch.setattr(baking, "stream", stream)
    monkeypatch.setattr(
        baking, "attempt", lambda *_words: Result("docker", 0, '{"local": {"a": {"result": true}}}', "")
    )
    baking._apply("bake", ["java"], lambda _node, text: said.append(text))
    assert said == ["install java", "running an install step", "running an install step"]
