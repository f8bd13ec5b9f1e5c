"""Salt's own module `service`, with one difference: `watch` only marks a service of a site's role for its restart.

This file hides Salt's, so that also a manual `state.apply` on all nodes restarts none of them.
"""

import inspect
from typing import Any

import salt.states.service
from salt.utils.functools import namespaced_function

__salt__: dict[str, Any]
__states__: dict[str, Any]
__pillar__: dict[str, Any]
__low__: dict[str, Any]

_SALTS = {
    name: namespaced_function(function, globals())
    for name, function in inspect.getmembers(salt.states.service, inspect.isfunction)
    if function.__module__ == salt.states.service.__name__
}
globals().update(_SALTS)


def mod_init(low: dict[str, Any]) -> bool:
    """Prepare a start. Return False, so that Salt calls this before each state of the module."""
    if low["fun"] == "running" and "units.stretch" in __salt__:  # a formula may have its own module `units`
        __salt__["units.stretch"](str(low["name"]))
    if low["fun"] == "running" and __pillar__.get("role_units"):
        __states__["own_role.startable"](str(low["name"]))
    return False


def mod_watch(name: str, sfun: str | None = None, **arguments: Any) -> Any:
    """React to a change of what the state of service `name` watches."""
    if __pillar__.get("role_units") and sfun == "running" and not arguments.get("reload"):
        held = __states__["own_role.held"](name, __low__.get("__sls__", ""))
        if held["comment"]:
            return held
    return _SALTS["mod_watch"](name, sfun=sfun, **arguments)
