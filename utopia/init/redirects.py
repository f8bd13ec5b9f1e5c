"""Keep the visitors of each new public application on HTTPS. No trial can find a redirect after a form."""

from __future__ import annotations

from typing import Any

from utopia.init.compose.conversion.draft import CHECK, Draft

FACT = ("edge", "https_redirects (a redirect after a form stays on HTTPS)")


def keep_on_https(settings: dict[str, Any]) -> bool:
    """Add the setting if the edges serve the application by HTTP. Return whether they do."""
    is_public = bool(settings.get("port")) and not settings.get("private") and "tcp" not in settings
    if is_public:
        settings["edge"] = {**settings.get("edge", {}), "https_redirects": True}
    return is_public


def of_service(draft: Draft) -> None:
    """Add the setting, or name it beside the advice that makes the service public."""
    if not keep_on_https(draft.settings) and any("remove `private`" in each.reason for each in draft.notes):
        draft.note(CHECK, "edge", "if you make it public, also add `edge: {https_redirects: true}`")
