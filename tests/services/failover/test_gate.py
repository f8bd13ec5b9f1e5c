"""What the login of a database, and no login, can do at a real store."""

import asyncio
import json
import socket
import ssl
from http.client import HTTPSConnection

import pytest
from harness.etcd import HOST, Store
from samples.self_signed import certificate

from services.failover import gate
from utopia_lib.service.failover_store import below, encoded, prefix

OWN, OTHER = "shop/db", "shop/db2"
KEY, FOREIGN = encoded(f"{prefix(OWN)}leader"), encoded(f"{prefix(OTHER)}leader")
PUT = {"request_put": {"key": FOREIGN, "value": encoded("changed")}}


@pytest.fixture(scope="module")
def store(tmp_path_factory):
    with Store(tmp_path_factory.mktemp("store"), 1) as made:
        platform(made, "put", OTHER, "leader", "theirs")
        yield made


def platform(store, method, *arguments):
    async def call():
        async with store.client() as client:
            return await getattr(client, method)(*arguments)

    return asyncio.run(call())


def log_in(store, database):
    """Return a function that calls etcd's API as that database."""
    platform(store, "grant", database, "secret")
    (member,) = store.members
    login = {"name": database.replace("/", "."), "password": "secret"}
    token = json.loads(member.ask("/v3/auth/authenticate", login)[1])["token"]

    def call(method, body):
        return member.ask(f"/v3/{method}", body, token)

    call.token = token
    return call


def test_a_database_uses_its_own_records_as_patroni_does(store):
    call = log_in(store, OWN)
    leases = [json.loads(call("lease/grant", {"TTL": 30})[1])["ID"] for _ in range(2)]
    assert abs(int(leases[0]) - int(leases[1])) > 2**32
    assert json.loads(call("lease/keepalive", {"ID": leases[0]})[1])["result"]["TTL"] == "30"
    watch = HTTPSConnection(HOST, store.members[0].port, timeout=60, context=store.tls)
    watch.request(
        "POST", "/v3/watch", json.dumps({"create_request": below(prefix(OWN))}), {"Authorization": call.token}
    )
    events = watch.getresponse()
    assert json.loads(events.readline())["result"]["created"]
    put = {"request_put": {"key": KEY, "value": encoded("a"), "lease": leases[0]}}
    create = {"compare": [{"key": KEY, "target": "CREATE", "create_revision": "0"}], "success": [put]}
    renew = {"compare": [{"key": KEY, "target": "VALUE", "value": encoded("a")}], "success": [put]}
    assert call("kv/txn", renew | {"failure": [{"request_txn": create}]})[0] == 200
    assert json.loads(events.readline())["result"]["events"][0]["kv"]["key"] == KEY
    watch.close()
    assert platform(store, "records", OWN) == {"leader": "a"}
    platform(store, "delete", OWN, "leader")
    assert platform(store, "records", OWN) == {}


@pytest.mark.parametrize(
    ("method", "body"),
    [
        ("kv/range", {"key": FOREIGN}),
        ("kv/range", {"key": encoded("/logins/shop.db")}),
        ("kv/range", {"key": KEY, "range_end": encoded("\0")}),
        ("kv/range", {"key": KEY, "range_end": encoded("/z")}),
        ("kv/range", {"key": KEY, "rangeEnd": encoded("/z")}),
        ("kv/range", {"range_end": KEY}),
        ("kv/range", {"key": 1}),
        ("kv/put", PUT["request_put"]),
        ("kv/deleterange", {"key": FOREIGN}),
        ("kv/txn", {"success": [PUT]}),
        ("kv/txn", {"success": [{"request_txn": {"success": [PUT]}}]}),
        ("kv/txn", {"compare": [{"key": FOREIGN, "target": "VALUE", "value": encoded("theirs")}]}),
        ("watch", {"create_request": {"key": FOREIGN}}),
        ("watch", {"create_request": {"key": KEY, "start_revision": -1}}),
        ("lease/grant", {"TTL": 10**9}),
        ("lease/grant", {"TTL": 30, "ID": 1}),
        ("lease/leases", {}),
        ("lease/revoke", {"ID": 1}),
        ("kv/compaction", {"revision": 1}),
        ("maintenance/alarm", {"action": "ACTIVATE", "alarm": "NOSPACE"}),
        ("maintenance/snapshot", {}),
        ("cluster/member/remove", {"ID": 1}),
        ("auth/enable", {}),
        ("lock/lock", {"name": KEY}),
    ],
)
def test_all_else_is_refused(store, method, body):
    assert log_in(store, OWN)(method, body)[0] == 403
    assert store.members[0].ask(f"/v3/{method}", body)[0] == 401
    assert platform(store, "records", OTHER) == {"leader": "theirs"}


def test_without_a_login_only_version_health_and_members_are_visible(store):
    (member,) = store.members
    paths = ("/version", "/health", "/leader", "/metrics", "/debug/vars", "/debug/pprof/", "/v2/keys")
    assert [member.ask(path)[0] for path in paths] == [200, 200, 200, 401, 404, 404, 404]
    assert member.ask("/leave", {})[0] == 401
    assert json.loads(member.ask("/v3/cluster/member/list", {})[1])["members"][0]["clientURLs"] == store.urls


def test_a_former_password_and_a_revoked_login_stop_working(store):
    call = log_in(store, "a/b")
    platform(store, "grant", "a/b", "new")
    assert call("lease/grant", {"TTL": 30})[0] == 401
    assert store.members[0].ask("/v3/auth/authenticate", {"name": "a.b", "password": "secret"})[0] == 400
    call = log_in(store, "a/b")
    platform(store, "put", "a/b", "config", "{}")
    platform(store, "revoke", "a/b")
    assert (call("lease/grant", {"TTL": 30})[0], platform(store, "records", "a/b")) == (401, {})


def test_a_database_cannot_fill_the_store(store):
    call = log_in(store, "a/many")
    keys = [encoded(f"{prefix('a/many')}{number}") for number in range(gate.MOST_RECORDS + 1)]
    assert [call("kv/put", {"key": key})[0] for key in keys] == [200] * gate.MOST_RECORDS + [429]
    call, key = log_in(store, "a/large"), encoded(f"{prefix('a/large')}key")
    assert call("kv/put", {"key": key, "value": "A" * gate.MOST_BYTES})[0] == 413
    assert any(call("kv/put", {"key": key, "value": "A" * 60_000})[0] == 429 for _ in range(200))
    assert log_in(store, OWN)("kv/range", {"key": KEY})[0] == 200


def test_the_peer_port_needs_the_certificate_of_a_member(store, tmp_path):
    def answer(pem):
        tls = ssl.create_default_context(cafile=store.ca)
        if pem:
            tls.load_cert_chain(pem)
        with tls.wrap_socket(
            socket.create_connection((HOST, store.members[0].peer_port), 60), server_hostname=HOST
        ) as to:
            to.sendall(b"GET /version HTTP/1.0\r\n\r\n")
            return to.recv(100)

    (tmp_path / "agent.pem").write_bytes(certificate("agent.test"))
    assert b" 200 " in answer(store.key)
    for pem in (None, tmp_path / "agent.pem"):
        with pytest.raises((ssl.SSLError, ConnectionError)):
            answer(pem)
