"""Test work that runs during the checks: a node that does not answer fails its own checks, with the reason."""

from __future__ import annotations

from pathlib import Path

import pytest
import testinfra

from bootstrap.contracts.under_way import answered, at_once, secret_lines


def test_one_silent_node_leaves_the_others_their_results() -> None:
    def work(name: str) -> str:
        if name == "agent-2":
            raise TimeoutError
        return name.upper()

    found = at_once(["agent-1", "agent-2"], work)
    assert answered(found["agent-1"]) == "AGENT-1"
    with pytest.raises(pytest.fail.Exception, match=r"the node did not answer: TimeoutError\(\)"):
        answered(found["agent-2"])


def test_the_reason_is_what_ssh_reported(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (tmp_path / "ssh").write_text("#!/bin/sh\necho 'Connection timed out' >&2\nexit 255\n")
    (tmp_path / "ssh").chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path), prepend=":")
    host = testinfra.get_host("ssh://agent-1")
    with pytest.raises(pytest.fail.Exception, match=r"^the node did not answer: Connection timed out$"):
        answered(at_once(["agent-1"], lambda _name: host.run("true"))["agent-1"])


@pytest.mark.parametrize("end", ["\n", "\r\n"])
def test_certificates_beside_a_key_are_no_secret(end: str) -> None:
    def block(kind: str, letter: str) -> list[str]:
        return [f"-----BEGIN {kind}-----", letter * 64, "AA==", f"-----END {kind}-----"]

    public = ["subject=C = DE, O = A company with a long name, CN = Root", *block("CERTIFICATE", "c")]
    assert secret_lines(end.join([*public, *block("EC PRIVATE KEY", "k"), *public])) == ["k" * 64]
    assert secret_lines(end.join(block("OPENSSH PRIVATE KEY", "k"))) == ["k" * 64]
    assert secret_lines(end.join(public)) == []
    assert secret_lines("short") == ["short"]
