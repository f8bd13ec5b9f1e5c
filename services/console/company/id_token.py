"""Check an ID token, as section 3.1.3.7 of OpenID Connect Core 1.0 requires. Pure, apart from the clock."""

from __future__ import annotations

import time
from typing import Any

from joserfc import jws, jwt
from joserfc.errors import ClaimError, ExpiredTokenError, JoseError
from joserfc.jwk import KeySet

from services.console.company.refusal import refused
from services.console.settings import CompanyLogin

# Only those with a public key: with any other, the provider would not be the only one who can sign.
ALGORITHMS = tuple(f"{kind}{bits}" for kind in ("RS", "PS", "ES") for bits in (256, 384, 512))
LEEWAY = 60  # s that the clocks may differ
OLDEST = 600  # s; the console fetches each token itself, so a real one is new
_TOO_OLD = "the ID token is too old, or a clock is wrong"
_WRONG = {
    "aud": "the ID token is for another audience than client_id",
    "iss": "the ID token is of another issuer",
    "nonce": "the ID token belongs to another login",
}


def verified(token: str, keys: Any, settings: CompanyLogin, nonce: str) -> dict[str, Any]:
    """Return the claims. `keys`: the provider's JWK set. Raise ConsoleError."""
    registry = jws.JWSRegistry(algorithms=ALGORITHMS, strict_check_header=False)  # providers add headers of their own
    try:
        claims = jwt.decode(token, KeySet.import_key_set(keys), registry=registry).claims
    except (JoseError, ValueError, TypeError, KeyError) as error:
        raise refused(f"the signature of the ID token cannot be verified ({type(error).__name__})") from error
    expected = jwt.JWTClaimsRegistry(
        leeway=LEEWAY,
        iss={"essential": True, "value": settings.issuer},
        aud={"essential": True, "value": settings.client_id},
        azp={"value": settings.client_id},
        nonce={"essential": True, "value": nonce},
        sub={"essential": True},
        exp={"essential": True},
        iat={"essential": True},
    )
    try:
        expected.validate(claims)
    except ExpiredTokenError as error:
        raise refused(_TOO_OLD) from error
    except ClaimError as error:
        raise refused(_WRONG.get(error.claim, f"the ID token has no valid claim {error.claim}")) from error
    if claims["iat"] < time.time() - OLDEST:
        raise refused(_TOO_OLD)
    if isinstance(claims["aud"], list) and len(claims["aud"]) > 1 and "azp" not in claims:
        raise refused("the ID token has several audiences, and does not say which one asked for it")
    return claims
