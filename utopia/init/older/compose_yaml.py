"""Read the documents of a Compose file without their size."""

from __future__ import annotations

from typing import Any

from utopia.init.compose.reading import compose_yaml


def documents(text: str, name: str) -> list[Any]:
    """Return the documents of the file that are not empty. Raise ComposeError."""
    return compose_yaml.measured(text, name)[0]
