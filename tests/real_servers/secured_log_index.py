"""A real Elasticsearch on loopback with TLS and our roles, as the sender of the access log needs it."""

from __future__ import annotations

import http.client
import ssl
from pathlib import Path
from typing import Any

import bcrypt
import jinja2
import yaml
from samples.company_ca import issue

from bootstrap.health.net import Login
from real_servers.small_log_index import COMPONENT, SmallLogIndex

_PASSWORD = "of the lab"
_ROLES = {"operator": "superuser", "shipper": "log_shipper"}
_SETTINGS = {
    "xpack.security.enabled": True,
    "xpack.security.authc.realms.file.file1.order": 0,
    "xpack.security.http.ssl.enabled": True,
    "xpack.security.http.ssl.key": "node.key",
    "xpack.security.http.ssl.certificate": "node.crt",
}


class SecuredLogIndex(SmallLogIndex):
    """`ask` is the operator."""

    @property
    def for_sender(self) -> dict[str, Any]:
        """Return the section `index` of the sender's configuration."""
        where = {"members": ["localhost"], "port": self._port, "ca": str(self.home / "config/ca.crt")}
        return where | {"prefix": "applogs", "user": "shipper", "password": _PASSWORD}

    def _connection(self) -> tuple[http.client.HTTPConnection, dict[str, str]]:
        trust = ssl.create_default_context(cafile=self.for_sender["ca"])
        connection = http.client.HTTPSConnection("localhost", self._port, timeout=300, context=trust)
        return connection, {"Authorization": Login("operator", _PASSWORD).header}

    def _configure(self, home: Path) -> None:
        super()._configure(home)
        root = issue(None, ca="Environment")
        own, hashed = issue(root, "localhost"), bcrypt.hashpw(_PASSWORD.encode(), bcrypt.gensalt(4, b"2a")).decode()
        roles = jinja2.Template((COMPONENT / "files/roles.yml").read_text())
        files = {
            "elasticsearch.yml": yaml.dump(yaml.safe_load((home / "config/elasticsearch.yml").read_text()) | _SETTINGS),
            "ca.crt": root.leaf,
            "node.crt": own.leaf,
            "node.key": own.key,
            "users": "".join(f"{user}:{hashed}\n" for user in _ROLES),
            "users_roles": "".join(f"{role}:{user}\n" for user, role in _ROLES.items()),
            "roles.yml": roles.render(elasticsearch={"index": {"prefix": "applogs"}}),
        }
        for name, text in files.items():
            (home / "config" / name).write_text(text)
