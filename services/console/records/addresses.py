"""Find the address of an application from its routes."""

from __future__ import annotations

from services.console.settings import Settings
from utopia.definition import Application, internal_name
from utopia.definition.routes import example


def address(settings: Settings, app: str, routes: list[str]) -> str:
    """Return the URL of an application, or an empty text without routes."""
    name = app.rpartition("/")[2]
    if not routes:
        return ""
    route = example(routes)
    if route in [f"{name}.{domain}" for domain in settings.app_domains]:
        return settings.apps_url.format(name=name)
    return f"{settings.apps_url.partition('://')[0]}://{route}"


def tcp_address(application: Application) -> str:
    """Return where other applications reach one with `tcp`, or an empty text."""
    return f"{internal_name(application.id)}:{application.tcp}" if application.tcp else ""
