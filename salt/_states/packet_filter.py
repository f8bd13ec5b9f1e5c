"""Report on the packet filter of this node."""

from pathlib import Path

CONTROL = "/usr/lib/utopia/firewall"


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


def _status(command):
    if not Path(CONTROL).exists():
        return 1
    return __salt__["cmd.retcode"]([CONTROL, command], python_shell=False, ignore_retcode=True)
