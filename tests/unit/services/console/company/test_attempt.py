"""The cookie of a login, and PKCE."""

from hypothesis import given, settings
from hypothesis import strategies as st

from services.console.company.attempt import Attempt, challenge


def test_the_challenge_is_that_of_rfc_7636_appendix_b():
    assert challenge("dBjftJeZ4CVP-mB92K27uhbUJU1p1r_wW1gFWFOEjXk") == "E9Melhoa2OwvFrEMTJguCHaoeK1t8URWbuGJSstw-cM"


@settings(derandomize=True, max_examples=50, deadline=None)
@given(st.sampled_from(["", challenge("a")]), st.text())
def test_an_attempt_survives_its_cookie(terminal, target):
    attempt = Attempt.new(terminal, target)
    assert Attempt.of_cookie(attempt.cookie) == attempt
    assert len({attempt.secret, attempt.state, attempt.nonce, attempt.verifier}) == 4


def test_a_long_target_does_not_cost_the_login():
    assert Attempt.new("", "/" * 1500).target == "/"
