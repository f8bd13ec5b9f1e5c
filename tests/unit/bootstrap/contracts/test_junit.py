"""`bootstrap verify --junit`: the file tells the same as the exit status, however the command ends."""

from __future__ import annotations

import os
from pathlib import Path
from xml.etree import ElementTree as ET

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from bootstrap import cli
from bootstrap.base.errors import ExitStatus
from bootstrap.contracts import junit, verification
from bootstrap.contracts.verdict import Check, Verdict
from bootstrap.salt import whose_machines
from bootstrap.state.secrets import Secrets

CHECKS = (Check("base", "agent-1", "Is well"), Check("base", "edge-1", "Is well", "<ill>"), Check("logs", "", "Agree"))


@pytest.fixture
def file(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.setenv("UTOPIA_STATE_DIR", str(tmp_path / "state"))
    monkeypatch.setattr(whose_machines, "refuse", lambda _cluster: None)  # machines of that name may run here
    return tmp_path / "reports" / "verify.xml"


def verify(file: Path, *words: str) -> int:
    return cli.main(["verify", "--env", "small", "--junit", str(file), *words])


def totals(element: ET.Element) -> tuple[int, ...]:
    return tuple(int(element.attrib[name]) for name in ("tests", "failures", "errors"))


@pytest.mark.parametrize(
    ("checks", "broken", "status", "counted"),
    [
        (CHECKS[:1], (), ExitStatus.OK, (1, 0, 0)),
        (CHECKS, (), ExitStatus.VERIFY, (3, 1, 0)),
        (CHECKS[:1], ("pytest ended with status 2",), ExitStatus.VERIFY, (2, 0, 1)),
        ((), (), ExitStatus.VERIFY, (1, 0, 1)),
    ],
)
@pytest.mark.parametrize("words", [(), ("--json",)])
def test_the_file_agrees_with_the_status(file, monkeypatch, checks, broken, status, counted, words) -> None:
    monkeypatch.setattr(verification, "verify", lambda *_args, **_kwargs: Verdict("small", checks, broken, 1, "small"))
    assert (verify(file, *words), totals(ET.parse(file).getroot())) == (status, counted)


def test_a_suite_is_a_role_and_a_case_is_a_check() -> None:
    root = ET.fromstring(junit.of_verdict(Verdict("small", CHECKS, (), 1, "small")))
    assert [(suite.get("name"), totals(suite)) for suite in root] == [("base", (2, 1, 0)), ("logs", (1, 0, 0))]
    assert [case.get("classname") for case in root.iter("testcase")] == ["base.agent-1", "base.edge-1", "logs.cluster"]
    assert [failure.get("message") for failure in root.iter("failure")] == ["<ill>"]


def test_a_secret_in_a_failure_is_hidden(file: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    Secrets("small").create(["mesos-operator"])
    secret = Secrets("small").value("mesos-operator")
    (tmp_path / "test_base.py").write_text(f"def test_leak(node):\n    assert False, 'it is {secret}'\n")
    monkeypatch.setitem(verification.verify.__kwdefaults__, "tests", tmp_path)
    assert verify(file, "--node", "agent-1") == ExitStatus.VERIFY
    assert "it is (secret)" in file.read_text() and secret not in file.read_text()


def test_an_error_before_the_checks_is_reported(file: Path) -> None:
    assert verify(file, "--role", "nothing") == ExitStatus.USAGE
    assert [error.get("message") for error in ET.parse(file).iter("error")] == ["there is no role 'nothing'"]


def test_no_earlier_report_outlives_a_crash(file: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    junit.write(file, junit.of_verdict(Verdict("small", CHECKS[:1], (), 1, "small")))
    monkeypatch.setattr(verification, "verify", lambda *_args, **_kwargs: 1 / 0)
    with pytest.raises(ZeroDivisionError):
        verify(file)
    assert totals(ET.parse(file).getroot()) == (1, 0, 1)


@pytest.mark.parametrize("name", [".", "pipe", "pipe/below.xml", "loop/below.xml"])
def test_a_place_that_takes_no_file_is_refused_first(file: Path, tmp_path: Path, capsys, name: str) -> None:
    os.mkfifo(tmp_path / "pipe")
    (tmp_path / "loop").symlink_to("loop")
    assert verify(tmp_path / name, "--role", "nothing") == ExitStatus.FILE_ACCESS
    assert "give --junit another file" in capsys.readouterr().err
    assert (tmp_path / "pipe").is_fifo()


@settings(derandomize=True, max_examples=50, deadline=None, database=None)
@given(st.text(st.characters(max_codepoint=0x7F) | st.sampled_from("\ud800\ufffe\u00e4\U0001f600"), min_size=1))
def test_any_text_gives_valid_xml(text: str) -> None:
    root = ET.fromstring(junit.of_verdict(Verdict("small", (Check("base", "", text, text),), (text,), 1, "small")))
    (failure,) = root.iter("failure")
    assert all(got in {wanted, "\ufffd"} for got, wanted in zip(failure.attrib["message"], text, strict=True))
