"""Keep the text that older releases wrote into a new topology."""

from __future__ import annotations

# The waiver that release 0.4.0 wrote instead of `driver.rename`.
RENAMING = """
# Rules of preflight that do not stop a run. To keep a host's own name, give it to its node above, and remove this.
waivers: {host-name: the first run gives each host the name of its node}
"""
