"""Define the one value that a release stores and that each request produces. Pure."""

from __future__ import annotations

import types
import typing
from collections.abc import Mapping
from dataclasses import dataclass, fields, is_dataclass, replace
from typing import Any

from services.common.settings import field_types
from services.console.platform.image_name import ImageName
from services.console.records.documents import Json
from utopia.definition import Application, marathon


@dataclass(frozen=True, slots=True, kw_only=True)
class Spec:
    """An application with its final image and number of instances, and what the platform has decided for it.

    `verbatim`: Marathon's definition, if another tool or 0.2.0 wrote any of it. Settings cannot express all of that,
    and a rollback must start what ran. `migrated`: the settings were read from that definition, not from a file.
    """

    application: Application
    host: str = ""  # that keeps the data; empty without `data`
    routes: tuple[str, ...] = ()  # also the default ones
    edges: tuple[str, ...] = ()  # where it finds the applications that it uses
    verbatim: Json | None = None
    migrated: bool = False

    @property
    def uses(self) -> list[str]:
        """Return TEAM/NAME of each application that this one uses."""
        return [name if "/" in name else f"{self.application.team}/{name}" for name in self.application.uses]

    def scaled(self, instances: int) -> Spec:
        """Return it with another number of instances."""
        return replace(self, application=replace(self.application, instances=instances))

    def with_image(self, image: str) -> Spec:
        """Return it with another image."""
        return replace(self, application=replace(self.application, image=image))

    def definition(self) -> Json:
        """Return the definition for Marathon."""
        application, image = self.application, ImageName.of(self.application.image).pulled
        if self.verbatim is None:
            return marathon(replace(application, routes=self.routes), image, host=self.host, edges=self.edges)
        made = {**self.verbatim, "instances": application.instances}
        if image:
            container = made.get("container") or {}
            made["container"] = {**container, "docker": {**(container.get("docker") or {}), "image": image}}
        if application.data:
            others = [each for each in made.get("constraints") or () if each[:2] != ["hostname", "IS"]]
            made["constraints"] = [*others, ["hostname", "IS", self.host]] if self.host else others
        return made

    def document(self) -> Json:
        """Return it for ZooKeeper. Defaults are stored too, because a later version may have others."""
        return dict(_plain(self))


def load(document: Json) -> Spec:
    """Return a stored value. Missing fields get their defaults, and those of later versions are ignored."""
    return typing.cast("Spec", _typed(Spec, document))


def _plain(value: Any) -> Any:
    if is_dataclass(value):
        return {item.name: _plain(getattr(value, item.name)) for item in fields(value) if item.compare}
    if isinstance(value, Mapping):
        return {key: _plain(item) for key, item in value.items()}
    return [_plain(item) for item in value] if isinstance(value, tuple) else value


def _typed(hint: Any, value: Any) -> Any:
    is_union = typing.get_origin(hint) in (types.UnionType, typing.Union)
    for kind in typing.get_args(hint) if is_union else (hint,):
        origin, parts = typing.get_origin(kind), typing.get_args(kind)
        if isinstance(value, dict) and isinstance(kind, type) and is_dataclass(kind):
            hints = field_types(kind)
            return kind(**{name: _typed(hints[name], item) for name, item in value.items() if name in hints})
        if isinstance(value, dict) and origin in (dict, Mapping):
            return {key: _typed(parts[1], item) for key, item in value.items()}
        if isinstance(value, list) and origin is tuple:
            return tuple(_typed(parts[0], item) for item in value)
    return value
