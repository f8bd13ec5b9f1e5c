"""Merge the differences of one environment into the settings that all environments share."""

from __future__ import annotations

from utopia.definition.items import Item, long_form

FIXED = ("environments", "name", "team")  # the same in all environments
_SHORT_FORMS = {"health": "path", "build": "context"}  # health: /health means health: {path: /health}


def merged(document: Item, environment: str) -> Item:
    """Return the document with the settings of the environment. Mappings are merged; all other values are replaced."""
    if not isinstance(document.content, dict):
        return document
    every = document.content.get("environments")
    differences = every.content.get(environment) if every and isinstance(every.content, dict) else None
    if differences is None or not isinstance(differences.content, dict):
        return document
    own = {key: item for key, item in differences.content.items() if key not in FIXED}
    return _merge(document, Item(differences.line, own))


def _merge(base: Item, difference: Item) -> Item:
    if not (isinstance(base.content, dict) and isinstance(difference.content, dict)):
        return difference
    result = dict(base.content)
    for key, item in difference.content.items():
        short = _SHORT_FORMS.get(key, "")
        before = result.pop(key, None)
        if item.content is not None:  # an empty value removes the setting
            result[key] = _merge(long_form(before, short), long_form(item, short)) if before else item
    return Item(base.line, result)
