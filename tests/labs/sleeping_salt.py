"""Let the Salt of a single host fall asleep."""

from collections.abc import Callable

from harness.waiting import eventually

STATES = "systemctl is-active salt-awake salt-master salt-api salt-minion | sort -u"


def let_sleep(shell: Callable[[str], str]) -> None:
    """Make Salt's last use look old, instead of waiting for minutes. `shell` runs a script as root."""
    command = f"touch -d '1 hour ago' /run/utopia/salt-used; {STATES}"
    eventually(lambda: shell(command).split() == ["inactive"], 120, "a sleeping Salt")
