"""Generate random changes of applications and rules, also invalid ones, and the requests that show a difference."""

from __future__ import annotations

import random
from collections.abc import Callable
from typing import Any

from services.router.rules.codec import Rule

APPS = ("/a", "/b", "/shop", "/shop/api", "/shop-blue", "/shop-green")
HOSTS = ("a.x", "b.x", "shop.x")
PATHS = ("/", "/one", "/one/two", "/login/", *(f"{app}/" for app in APPS))
TASKS = 3  # of each application, at most
NONSENSE = (
    "",
    " ",
    "²",
    "-1",
    "9" * 5000,
    "a b",
    "/",
    "..",
    "${HOME}",
    "%[src]",
    "http-request deny",
    "x\n  y",
    "\0",
    "ü",
)
RULES = (
    *("hdr(host) -i a.x", "hdr(host) -i shop.x b.x", "hdr_beg(host) -i shop.", "hdr_beg(host) -i nobody."),
    *("hdr_end(host) .x", "hdr_reg(host) ^n.*x", "path_beg /one", "path_beg /login", "path_reg ^/lo.*", "path /one"),
    *("base_beg nobody.x/one", "path_beg /", "path_sub login", "hdr_sub(user-agent) M", "\0", "²", "path_reg ("),
)


class World:
    """Marathon's applications and Bamboo's rules. `ports`: numbers for services; `port`: where a task listens."""

    def __init__(self, seed: int, ports: tuple[int, ...], port: Callable[[str], int]) -> None:
        self.random = random.Random(seed)
        self.apps: dict[str, dict[str, Any]] = {}
        self.rules: dict[str, Rule] = {}
        self.owners: dict[str, str] = {}  # of what several applications ask for
        self._ports = ports
        self._port = port
        self._now = 0

    @property
    def now(self) -> str:
        """Return the time of the last change, as Marathon writes it."""
        return f"2026-01-01T00:{self._now // 60:02}:{self._now % 60:02}.000Z"

    def change(self) -> str:
        """Do one thing and return the application that it was done to."""
        self._now += 1
        identity = self.random.choice(APPS)
        act = self.random.choice(("define", "define", "tasks", "tasks", "remove", "rule", "rule", "no rule"))
        if act == "remove":
            self.apps.pop(identity, None)
        elif act == "rule":
            self.rules[identity] = Rule(identity, {"Acl": self.random.choice(RULES)}, self.now)
        elif act == "no rule":
            self.rules.pop(identity, None)
        elif act == "define" or identity not in self.apps:
            self.apps[identity] = self._definition(identity)
        else:
            self.apps[identity] = {**self.apps[identity], "tasks": self._tasks(identity)}
        return identity

    def _definition(self, identity: str) -> dict[str, Any]:
        env = {"BAMBOO_TCP_PORT": self._value(map(str, self._ports))} if self.random.random() < 0.2 else {}
        return {
            **{"id": identity, "version": self.now, "labels": self._labels(), "env": env, "ports": [10001, 10002]},
            **{"healthChecks": [{"protocol": "HTTP", "path": "/"}], "tasks": self._tasks(identity)},
        }

    def _labels(self) -> dict[str, str]:
        values = {
            "HAPROXY_0_VHOST": (*HOSTS, "a.x,b.x"),
            "HAPROXY_0_PATH": ("/one", "/one/two", "/shop/x", "-i /one /login"),
            "HAPROXY_0_PORT": tuple(map(str, self._ports)),
            "HAPROXY_0_MODE": ("http", "tcp"),
            "HAPROXY_0_STICKY": ("true", "false"),
            "HAPROXY_1_VHOST": HOSTS,
            "HAPROXY_GROUP": ("external",),
            "HAPROXY_0_BACKEND_NETWORK_ALLOWED_ACL": ("127.0.0.0/8",),
            "HAPROXY_0_HTTP_BACKEND_PROXYPASS_PATH": ("/one", "/shop"),
            "HAPROXY_0_AUTH": ("realm:user:hash",),
            "HAPROXY_0_BACKEND_HTTP_OPTIONS": ("  option forwardfor", "  http-request deny"),
            "HAPROXY_DEPLOYMENT_GROUP": ("shop",),
            "HAPROXY_DEPLOYMENT_TARGET_INSTANCES": ("1", "3"),
        }
        chosen = self.random.sample(sorted(values), self.random.choice((0, 1, 1, 2, 3)))
        return {label: self._value(values[label]) for label in chosen}

    def _value(self, good: Any) -> str:
        return str(self.random.choice(NONSENSE if self.random.random() < 0.1 else tuple(good)))

    def _tasks(self, identity: str) -> list[dict[str, Any]]:
        names = [f"{identity.strip('/').replace('/', '_')}.{number}" for number in range(TASKS)]
        return [
            {
                **{"id": name, "host": "127.0.0.1", "ports": [self._port(name)] * 2, "version": self.now},
                **{"state": self.random.choice(("TASK_RUNNING", "TASK_RUNNING", "TASK_KILLING"))},
                **{"healthCheckResults": [{"alive": self.random.random() < 0.8}]},
            }
            for name in self.random.sample(names, self.random.randint(0, TASKS))
        ]
