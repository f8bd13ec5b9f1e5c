"""A new CA signs for its whole environment, also after changes, and for no other site. OpenSSL is the judge."""

import hashlib
import subprocess
from dataclasses import replace

import pytest

from bootstrap.phases import Context
from bootstrap.state import certificates, name_constraints, rotation
from bootstrap.state.certificates import Authority
from bootstrap.topology import config, plan


@pytest.fixture
def cluster(tmp_path, monkeypatch):
    monkeypatch.setenv("UTOPIA_STATE_DIR", str(tmp_path))
    return config.load("local")


def is_valid(authority, names, asked="", address="10.0.0.1"):
    certificate, _key = authority.issue("node", names, [address])
    command = ["openssl", "verify", "-x509_strict", "-CAfile", authority.ca_path, "-verify_ip", address]
    command += ["-verify_hostname", asked or names[-1]]
    return subprocess.run(command, input=certificate, capture_output=True, check=False).returncode == 0


@pytest.mark.usefixtures("cluster")
@pytest.mark.parametrize("env", ["local", "prod"])
def test_the_ca_of_a_run_signs_the_planned_names_and_no_other_site(env):
    made = plan.make(config.load(env))
    authority, domain = Context(made, print).authority, made.cluster.domain
    assert all(is_valid(authority, names) for names in made.certificates.values())
    for name in ("bank.example", f"x{domain}", f"{domain}.example", f"www.{domain.partition('.')[2]}"):
        assert not is_valid(authority, [name])


@pytest.mark.parametrize("address", ["127.0.0.1", "192.168.7.7", "203.0.113.9"])
def test_a_later_node_has_its_full_name_and_any_address(cluster, address):
    authority, names = Authority("local", cluster), ["later-1", f"later-1.{cluster.domain}"]
    assert is_valid(authority, names, address=address)
    assert authority.issue("node", names, [address]) == authority.issue("node", names, [address])


@pytest.mark.parametrize("name", ["app", "xn--p1ai"])
def test_a_nodes_name_permits_no_top_level_domain(cluster, name):
    authority = Authority("local", replace(cluster, nodes=(replace(cluster.nodes[0], name=name),)))
    assert is_valid(authority, [name, f"{name}.{cluster.domain}"])
    assert not is_valid(authority, [f"bank.{name}"])


def test_a_corrected_domain_works_and_the_nodes_are_still_ours(cluster):
    authority = Authority("local", cluster)
    before, issued = authority.ca_pem, authority.issue("old", [cluster.domain], [])
    authority.permit(cluster.domain)
    assert authority.ca_pem == before
    authority.permit("right.example")
    assert is_valid(authority, ["*.right.example"], "shop.right.example")
    assert not is_valid(authority, ["bank.example"])
    assert authority.issue("old", [cluster.domain], []) == issued
    assert certificates.is_previous("local", hashlib.sha256(before).hexdigest())


def test_an_older_ca_stays_until_its_rotation(cluster):
    before, authority = Authority("local").ca_pem, Authority("local", cluster)
    names = ["app", f"app.{cluster.domain}"]
    authority.permit(cluster.domain)
    assert authority.ca_pem == before
    assert is_valid(authority, names, "app")
    rotation.begin("local", ["ca"], [rotation.CA, rotation.CERTIFICATES], [], authority)
    for stage in (rotation.OFFER, rotation.SWITCH, rotation.RETIRE):
        rotation.enter("local", stage, print)
        assert is_valid(authority, names)
    assert cluster.domain in name_constraints.permitted(authority.ca_pem)
