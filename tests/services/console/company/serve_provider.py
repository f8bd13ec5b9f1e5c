"""Serve oidc-provider-mock over TLS: `serve_provider.py PORT PEM`. It runs with its own packages.

`PUT /fault` makes it issue wrong ID tokens: {"claims": {...}} changes claims, and {"key": ...} the signature.
`GET /exchange` returns the form of the last request for a token, because the provider itself ignores PKCE.
It also has Entra ID's addresses, where the fault {"graph": [[STATUS, BODY], ...]} gives pages of groups.
"""

import json
import sys

import flask
import oidc_provider_mock
from joserfc import jwk, jws, jwt, util
from werkzeug.serving import run_simple

app = oidc_provider_mock.app(require_client_registration=True, require_nonce=True)
fault, exchange = {}, {}


@app.put("/fault")
def set_fault():
    fault.clear()
    fault.update(flask.request.json)
    return {}


@app.get("/exchange")
def last_exchange():
    return exchange


@app.get("/<tenant>/v2.0/.well-known/openid-configuration")
def of_tenant(tenant):
    root = flask.request.host_url
    usual = app.test_client().get("/.well-known/openid-configuration", base_url=root).json
    return {**usual, "issuer": f"{root}{tenant}/v2.0", "userinfo_endpoint": f"{root}oidc/userinfo"}


@app.get("/oidc/userinfo")
def user_info():
    login = {"Authorization": flask.request.headers["Authorization"]}
    return {"sub": app.test_client().get("/userinfo", base_url=flask.request.host_url, headers=login).json["sub"]}


@app.get("/v1.0/me/transitiveMemberOf")
def groups():
    user_info()  # fails without a valid token
    status, body = fault["graph"][int(flask.request.args.get("page", 0))]
    return body, status


@app.after_request
def spoil(response):
    if flask.request.path == "/oauth2/token":
        exchange.update(flask.request.form)
        if fault and "id_token" in response.json:
            response.set_data(json.dumps({**response.json, "id_token": spoiled(response.json["id_token"])}))
    return response


def spoiled(token):
    parts = jws.extract_compact(token.encode())
    claims = {**json.loads(parts.payload), **fault.get("claims", {})}
    claims = {name: value for name, value in claims.items() if value is not None}
    own = jwk.RSAKey.import_key(flask.g.oidc_provider_mock_storage.jwk.as_dict(is_private=True))
    match fault.get("key"):
        case "none":
            return f"{util.json_b64encode({'alg': 'none'}).decode()}.{token.split('.')[1]}."
        case "public":  # everyone knows this "secret"
            known = jwk.OctKey.import_key(own.as_dict(private=False)["n"])
            return jwt.encode({**parts.protected, "alg": "HS256"}, claims, known)
        case "other":
            return jwt.encode(parts.protected, claims, jwk.RSAKey.generate_key(2048))
    return jwt.encode(parts.protected, claims, own)


run_simple("127.0.0.1", int(sys.argv[1]), app, threaded=True, ssl_context=(sys.argv[2], sys.argv[2]))
