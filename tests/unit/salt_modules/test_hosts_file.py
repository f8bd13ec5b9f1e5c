"""The hosts file is shared with the machine's owner."""

import random
from types import SimpleNamespace

import jinja2
import pytest

from bootstrap.base import paths

TEMPLATE = jinja2.Template((paths.SALT / "base/files/hosts").read_text(), keep_trailing_newline=True)
OWN = [
    "10.9.0.1 db db.corp  # ours",
    "# {{ a note }} é",
    "ff02::1 ip6-allnodes",
    "10.0.0.1\tn1.corp n1",
    "10.9.0.2 n1x",
    "10.0.0.1 registry.lab images.corp",
]


@pytest.fixture
def written(load, tmp_path):
    module = load("_modules/hosts_file")
    module.FILE = tmp_path / "hosts"

    def write(text, nodes=2):
        hosts = [{"name": f"n{n}", "address": f"10.0.0.{n}"} for n in range(1, nodes + 1)]
        module.__pillar__.update(domain="lab", registry={"host": "registry.lab", "addresses": ["10.0.0.1", "10.0.0.2"]})
        module.__salt__.update({"peers.read": lambda: {"hosts": hosts}, "hosts_file.others": module.others})
        module.FILE.write_text(text)
        return TEMPLATE.render(pillar=module.__pillar__, salt=module.__salt__, shared=True)

    return write


def test_own_lines_survive_anywhere_and_removed_nodes_go(written):
    rng, ours = random.Random(1), written("", nodes=3).splitlines()
    for _ in range(100):
        lines = list(rng.choice([[], ours, ours[:-1]]))  # the last: as older releases wrote it
        for line in rng.sample(OWN, rng.randint(0, len(OWN))):
            lines.insert(rng.randint(0, len(lines)), line)
        result = written("\n".join(lines))
        assert result == written("") + "".join(f"{line}\n" for line in lines if line in OWN)
        assert written(result) == result


def test_the_name_of_the_registry_leads_to_both(written):
    assert "10.0.0.1 registry.lab\n10.0.0.2 registry.lab\n" in written("")


def test_a_line_that_misleads_keeps_its_other_names(written):
    result = written("127.0.1.1 n1.corp N1\n")
    assert result.splitlines()[-2:] == ["# replaced by the platform's names: 127.0.1.1 n1.corp N1", "127.0.1.1 n1.corp"]
    assert written(result) == result


def test_a_boot_restores_what_a_run_would_write(load, written, tmp_path):
    module, names = load("_modules/hosts_file"), []
    module.socket = SimpleNamespace(gethostname=lambda: "cloud", sethostname=names.append)
    module.FILE, module.OURS, module.NAME = (tmp_path / name for name in ("hosts", "ours", "hostname"))
    module.OURS.write_text(written(""))
    for text in ("", "\n".join(["127.0.1.1 n1.corp n1", "127.0.0.1 localhost x", *OWN]), written(OWN[0], nodes=3)):
        wanted = written(text)
        module._restore("n1", "lab")
        assert module.FILE.read_text() == wanted
    assert (names[0], module.NAME.read_text()) == ("n1", "n1\n")
