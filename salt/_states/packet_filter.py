"""Report on the packet filter of this node, and note whether it is new."""

from pathlib import Path

CONTROL = "/usr/lib/utopia/firewall"
AT_BOOT = Path("/etc/systemd/system/multi-user.target.wants/utopia-firewall.service")


def in_force(name):
    """Report whether the written rules are in force. Only a dry run reports a change: phase `firewall` makes it."""
    active = _status("check") == 0
    comment = "the written rules are in force" if active else "phase firewall will put the written rules in force"
    if not active and _status("present") == 1:
        comment = f"it is off; {comment}"
    return {
        "name": name,
        "result": None if __opts__["test"] and not active else True,
        "comment": comment,
        "changes": {},
    }


def noted_if_new(name: str) -> dict[str, object]:
    """Create the file `name` on a node that has no filter yet. Its first rules then wait for their confirmation.

    Without that file, missing rules count as lost, and the ports are shut.
    """
    note, answer = Path(name), {"name": name, "result": True, "comment": "needs no note", "changes": {}}
    if note.exists() or note.with_name("kept.nft").exists() or AT_BOOT.is_symlink():
        return answer
    if __opts__["test"]:
        return answer | {"result": None, "comment": "would be created"}
    note.parent.mkdir(parents=True, exist_ok=True)
    note.touch()
    return answer | {"comment": "created", "changes": {name: "created"}}


def _status(command):
    if not Path(CONTROL).exists():
        return 1
    return __salt__["cmd.retcode"]([CONTROL, command], python_shell=False, ignore_retcode=True)
