"""Protect values that a machine gets once. Only an operator may change them, on that machine."""

from pathlib import Path


def file(name, contents, hint, user="root"):
    """Write `contents` to the file `name` if it is missing or damaged. Fail if it has another value.

    `hint`: what the operator must know and do then.
    """
    ret = {"name": name, "result": True, "comment": "as pinned", "changes": {}}
    path = Path(name)
    contents = str(contents)
    found = path.read_text(encoding="ascii", errors="replace").strip() if path.exists() else ""
    if found == contents or found.isalnum():
        if found != contents:
            ret.update(result=False, comment=f"{name} holds {found}, the topology says {contents}: {hint}")
        return ret
    if __opts__["test"]:
        return {**ret, "result": None, "comment": f"{name} would be written"}
    path.write_text(f"{contents}\n", encoding="utf-8")
    __salt__["file.chown"](name, user, user)
    return {**ret, "comment": "written", "changes": {"pinned": contents}}
