"""The list of certificates of release 0.2.0."""

from __future__ import annotations

from samples.company_ca import CA, issue

from services.router.haproxy import certificates
from services.router.haproxy.certificates import Certificates
from services.router.older import certificate_list


def test_a_list_of_all_files_as_in_0_2_0(tmp_path):
    found = Certificates()
    for name in ("a", "b"):
        (tmp_path / f"{name}.pem").write_text(issue(CA, f"{name}.example").pem)
        before, found = found, certificate_list.look(str(tmp_path), found)
        assert found.fingerprint != before.fingerprint
        certificate_list.write_list(str(tmp_path), found)
    certificates.remove_lists(str(tmp_path), found.fingerprint)
    assert [path.read_text() for path in tmp_path.glob("*.list")] == [f"{tmp_path}/a.pem\n{tmp_path}/b.pem\n"]
