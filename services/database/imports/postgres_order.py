"""Compare the order of texts in a dump's database with the order that it gets here. Pure."""

from __future__ import annotations

import re

_OPTION = re.compile(r"\b(\w*LOCALE\w*|LC_COLLATE|ICU_RULES|ENCODING)[\s=]+('[^']*'|\"[^\"]*\"|\w+)", re.IGNORECASE)
_BYTES = re.compile(r"C|POSIX|C\.UTF-?8|PG_UNICODE_FAST", re.IGNORECASE)
_LANGUAGE = re.compile(r"(?!und)[a-z]{2,3}(?![a-z])")
_LIKE_UTF8 = ("UTF8", "UTF-8", "LATIN1", "SQL_ASCII")  # their bytes have the same order
_STEPS = "for the database in utopia.yaml, deploy, and import again"


def note(database: str, options: str, sort: str) -> str:
    """Return what will differ, or an empty text. `options`: of CREATE DATABASE, if the dump has that."""
    given = {key.upper(): value.strip("'\"") for key, value in _OPTION.findall(options)}
    locale = next((given[key] for key in ("ICU_LOCALE", "BUILTIN_LOCALE", "LC_COLLATE", "LOCALE") if key in given), "")
    here = f"`sort: {sort}`" if sort else "bytes, so Zebra comes before apple"
    verb, advice = "changes", ""
    if not locale:
        advice = "" if sort else f" For a dictionary's order, write a language such as `sort: en` {_STEPS}."
        return f"The order of texts in {database} may change: the dump names none. Here they sort by {here}.{advice}"
    if _BYTES.fullmatch(locale):
        encoding = given.get("ENCODING", "UTF8").upper()
        if not sort and encoding in _LIKE_UTF8:
            return ""
        locale = f"the bytes of {encoding}"
    elif not (language := _LANGUAGE.match(locale)):
        verb, advice = "may change", "" if sort else f" Write its language, such as `sort: en`, {_STEPS}."
    elif language[0] != sort.partition("-")[0]:
        advice = f" For that language's order, write `sort: {language[0]}` {_STEPS}."
    elif given.get("LOCALE_PROVIDER", "").lower() == "icu" and locale == sort and "ICU_RULES" not in given:
        return ""
    else:
        verb = "may change in details, such as spaces and punctuation"
    return f"The order of texts in {database} {verb}: the dump has {locale}. Here they sort by {here}.{advice}"
