"""Store work that goes on after an upgrade: a waiting canary, a preview, and secrets with former values."""

from __future__ import annotations

import asyncio
from pathlib import Path

from releases.probes import developers

from services.scheduler.secrets import revisions

FILE = developers.FILE + "instances: 1\nsecrets: [TOKEN]\nupdate: {watch: 0, canary: 0%}\n"
STEPS = (  # a command, and its input
    ("secret set TOKEN", "first"),
    ("secret set TOKEN --previews", "for previews"),
    ("deploy", ""),
    ("secret set TOKEN", "second"),
    ("restart", ""),
    ("preview pr-1", ""),
    ("config set COLOUR=blue", ""),
    *((words, "") for words in ("secret list", "config list", "config history", "preview --list", "status")),
)


def story():
    """Return what is stored, and the names in the output of all commands."""
    return asyncio.run(_story())


def answers(stored):
    """Return what runs after each step that finishes the work."""
    return asyncio.run(_answers(stored))


async def _story():
    names, key = {}, {"key of secrets": "0" * 64}
    async with developers.running_with_checks(key) as platform:
        console = developers.Console(platform, names)
        await console.start()
        await developers.add_accounts(console)
        Path("utopia.yaml").write_text(FILE)
        for words, typed in STEPS:
            status, *documents = await console.utopia(words, typed=typed)
            assert status == 0, (words, documents)
        stored = await platform.stored() | key | {"logins": developers.saved_logins()}
    return stored, {f"ongoing: {group}": found for group, found in names.items() if group.startswith("utopia ")}


async def _answers(stored):
    found = {}
    async with developers.running_with_checks(stored) as platform:
        console = developers.Console(platform, {})
        await console.start(stored["logins"])
        Path("utopia.yaml").write_text(FILE)
        for words in ("secret list", "promote", "rollback 1"):
            status, *_ = await console.utopia(words)
            found[words] = {"status": status, "applications": _applications(platform.core)}
    return found


def _applications(core):
    return [
        {
            "id": name,
            "colour": app.env.get("COLOUR", ""),
            "secrets": [
                value.decode() for value in core.vault.values(app.secrets.values(), revisions.named(app)).values()
            ],
        }
        for name, app in sorted(core.root.apps().items())
    ]
