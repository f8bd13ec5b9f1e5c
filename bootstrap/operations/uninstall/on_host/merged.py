"""Take our part out of the files that we share with the owner. What the owner has changed since the setup stays."""

import json
import re
from collections.abc import Collection
from typing import Any

# As in salt/_modules/hosts_file.py and salt/base/kernel.sls.
_FIRST = "# managed by Salt - edit salt/base/files/hosts"
_LAST = "# End of the platform's names. Lines below stay as they are."
_NOTE = "# No 127.0.1.1: services register with the address of their own host name."
_LOOPBACK = ["127.0.0.1 localhost", "::1 localhost ip6-localhost ip6-loopback"]
_REPLACED = "# replaced by the platform's names: "
_NODE = re.compile(r"[0-9.]+ (?:(\S+) \1|registry)\.\S+")
_SWAP_OFF = "# off, managed by Salt (salt/base/kernel.sls): "


def hosts(text: str, original: str) -> str:
    """Return the hosts file without our names."""
    if not text.strip("\0\n"):  # after a power loss
        return original or text
    if _FIRST not in text and _REPLACED not in text:
        return text
    kept: list[str] = []
    inside = after_comment = False
    for line in text.splitlines():
        inside = line == _FIRST or (inside and line != _LAST)
        is_rest = after_comment and _is_rest(line, kept[-1])
        if not (is_rest or line in (_FIRST, _LAST, _NOTE, *_LOOPBACK) or (inside and _NODE.fullmatch(line))):
            kept.append(line.removeprefix(_REPLACED))
        after_comment = line.startswith(_REPLACED)
    if original and _joined(kept) == _joined([line for line in original.splitlines() if line not in _LOOPBACK]):
        return original
    return _joined([*_LOOPBACK, *kept]) + "\n"


def fstab(text: str) -> str:
    """Return the table with its swap areas."""
    return re.sub(f"(?m)^{re.escape(_SWAP_OFF)}", "", text)


def daemon(text: str, original: str, keys: Collection[str]) -> str:
    """Return Docker's settings with the owner's values for our `keys`; "" if none is left. Raise ValueError."""
    # Releases up to 0.3.0 wrote the whole file, so the copy can be one of ours.
    before = {} if "MESOS_TASK_ID" in original else _settings(original)
    now = _settings(text) if text.strip() else before
    wanted = {key: value for key, value in now.items() if key not in keys}
    wanted |= {key: value for key, value in before.items() if key in keys}
    if wanted == before and "MESOS_TASK_ID" not in original:
        return original
    return json.dumps(wanted, indent=2, sort_keys=True) + "\n" if wanted else ""


def _settings(text: str) -> dict[str, Any]:
    found = json.loads(text.strip() or "{}")
    if not isinstance(found, dict):
        raise ValueError("it is not a JSON object")  # noqa: TRY004 - as for any other damage
    return found


def _is_rest(line: str, whole: str) -> bool:
    """Return whether we wrote a line for those names of the `whole` one that were not ours."""
    words, all_words = line.split(), whole.partition("#")[0].split()
    return len(words) > 1 and words[0] == all_words[0] and set(words) < set(all_words)


def _joined(lines: list[str]) -> str:
    return "\n".join(lines).rstrip()
