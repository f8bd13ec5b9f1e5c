"""The certificates of a folder. Real ones are used in tests/services/router/test_tls.py."""

from __future__ import annotations

from samples.company_ca import CA, issue

from services.router.haproxy import certificates
from services.router.haproxy.certificates import Certificates


def test_no_folder_and_no_certificates(tmp_path):
    assert certificates.look_into(Certificates(), None) == Certificates()
    assert certificates.look_into(Certificates(), str(tmp_path / "none")) == Certificates()
    (tmp_path / "notes.txt").write_text("x")
    assert certificates.look_into(Certificates(), str(tmp_path)).offers == ()


def test_files_that_are_none_are_named_and_not_used(tmp_path):
    (tmp_path / "a.pem").write_text("x")
    (tmp_path / "empty.pem").write_text("")
    found = certificates.look_into(Certificates(), str(tmp_path))
    assert (found.fingerprint, found.offers) == ("", ())
    assert sorted(found.problems) == ["a.pem", "empty.pem"]


def test_ours_is_the_default_and_no_offer(tmp_path):
    (tmp_path / "edge.pem").write_text(issue(CA, "*.example").pem)
    alone = certificates.look_into(Certificates(), str(tmp_path))
    (tmp_path / "cart.pem").write_text(issue(CA).pem)
    found = certificates.look_into(alone, str(tmp_path))
    assert (found.default, found.fingerprint) == (str(tmp_path / "edge.pem"), alone.fingerprint)
    assert [offer.certificate.names for offer in found.offers] == [("bare.example",)]  # its common name, as in HAProxy
