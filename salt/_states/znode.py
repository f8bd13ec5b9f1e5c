"""Protect nodes of ZooKeeper."""


def protected(name, owner):
    """Allow everyone to read the node `name`, and only the login `owner` to change it; "": everyone may change it."""
    whose = f"only {owner} may change it" if owner else "everyone may change it"
    ret = {"name": name, "result": True, "comment": whose, "changes": {}}
    try:
        found = __salt__["znode.acl"](name)
        if found == __salt__["znode.protection"](owner):
            return ret
        if __opts__["test"]:
            return {**ret, "result": None, "comment": f"{name} would be changed: {whose}"}
        __salt__["znode.protect"](name, owner)
    except OSError as error:
        if __opts__["test"]:
            return {**ret, "result": None, "comment": f"not known yet: {error}"}
        return {**ret, "result": False, "comment": f"{name}: {error}"}
    # The master keeps the return, so it must not contain digests.
    before = "nothing" if found is None else "another access control list"
    return {**ret, "changes": {"before": before, "after": whose}}


def shared(name, owner):
    """Give the children of `name` to its `owner` if they are from the time of another one; "": to everyone."""
    return _many("share", name, owner, f"its children fit {owner or 'a provider without a login'}")


def rekeyed(name, owner):
    """Let exactly the accepted passwords of the login `owner` use the tree `name`, on every node of it."""
    return _many("rekey", name, owner, f"has the accepted passwords of {owner}")


def _many(function, name, owner, comment):
    ret = {"name": name, "result": True, "comment": comment, "changes": {}}
    try:
        count = __salt__[f"znode.{function}"](name, owner, change=not __opts__["test"])
    except OSError as error:
        return {**ret, "result": None if __opts__["test"] else False, "comment": f"{name}: {error}"}
    if count and __opts__["test"]:
        return {**ret, "result": None, "comment": f"{count} nodes would be changed"}
    return {**ret, "changes": {"nodes": count} if count else {}}
