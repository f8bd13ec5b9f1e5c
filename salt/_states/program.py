"""Install a Python file of our own programs.

After `file.managed` has written a file that ends in .py, Salt loads all of its modules and grains again, in the job
and in the minion. That cost a new node a fifth of Salt's work, and Salt imports none of these files.
"""

from typing import Any

__states__: dict[str, Any]


def managed(name: str, source: str, mode: str | None = None) -> dict[str, Any]:
    """Write the file `name` and its folder, like `file.managed`."""
    return dict(__states__["file.managed"](name, source=source, mode=mode, makedirs=True))
