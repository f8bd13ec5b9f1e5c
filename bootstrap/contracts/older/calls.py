"""Let programs call a check with the parameters that it had in release 0.2.0. pytest sees only today's."""

from __future__ import annotations

import functools
import inspect
from collections.abc import Callable, Mapping
from types import SimpleNamespace
from typing import Any

from bootstrap.contracts import fixtures
from bootstrap.health import ingress, status
from bootstrap.health.tls import ca_of
from bootstrap.topology import plan
from bootstrap.topology.model import Cluster

Check = Callable[..., None]


def _host(cluster: Cluster, name: str) -> Any:
    hosts, sudo_of = inspect.unwrap(fixtures.hosts), inspect.unwrap(fixtures.sudo_of)
    return hosts(cluster, sudo_of(cluster))(name)


# How a newer parameter follows from the older ones. Nothing leads to `cluster`, so such a check must work without it.
_DERIVED: Mapping[str, Callable[[Mapping[str, Any]], Any]] = {
    "made": lambda old: plan.make(old["cluster"]),
    "hosts": lambda old: functools.partial(_host, old["made"].cluster),
    "selection": lambda old: SimpleNamespace(nodes=old["cluster"].with_role),
    "login": lambda old: status.logins(old["cluster"].env).get(ingress.SECRET),
    "ca": lambda old: ca_of(old["cluster"], ingress.ROLE, "api"),
    "cluster": lambda _old: None,
}


def formerly(*names: str) -> Callable[[Check], Check]:
    """Decorate a check that had these parameters."""

    def decorate(check: Check) -> Check:
        today = inspect.signature(check).parameters

        @functools.wraps(check)
        def either(*args: Any, **keywords: Any) -> None:
            old = dict(zip(names, args, strict=False)) | keywords
            fits = len(args) + len(keywords) == len(names) and old.keys() == set(names)
            if not fits or isinstance(old.get("cluster"), plan.Plan):  # today, `made` has that position
                return check(*args, **keywords)
            return check(**{name: old[name] if name in old else _DERIVED[name](old) for name in today})

        vars(either)["former_parameters"] = names
        return either

    return decorate
