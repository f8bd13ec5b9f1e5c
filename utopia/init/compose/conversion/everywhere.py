"""Name what the platform changes in every container, although no key of the service asks for it."""

from __future__ import annotations

from utopia.init.compose.conversion.draft import CHECK, Draft
from utopia_lib.model.definition import Update
from utopia_lib.model.definition.settings.update import WORKER_STOP


def report(draft: Draft) -> None:
    """Add the notes. The report shows each of them once, for all services."""
    ports = "PORT (the number of `port`), " + ("BAMBOO_TCP_PORT, " if "tcp" in draft.settings else "")
    draft.note(CHECK, "environment", f"the platform adds {ports}MARATHON_... and MESOS_...")
    rights = "No program gains rights, so `sudo` fails. A closed environment removes NET_RAW, which `ping` may need"
    draft.note(CHECK, "init", f"an init process starts the program. {rights}")
    if "stop" not in draft.settings.get("update", ()):
        seconds = Update().stop if draft.settings.get("port") else WORKER_STOP
        draft.note(CHECK, "stop_grace_period", f"without it, a program has {seconds} s to stop, and not 10 s")
    if draft.settings["data"] or draft.unkept:
        draft.note(CHECK, "volumes", "the container's user can write to each writable one, whoever owned it in Compose")
    missed = "A service's own name, and that of a service without a port, may be missing there"
    draft.note(CHECK, "names", f"only `uses`, `aliases` and `hostname` resolve. {missed}")
