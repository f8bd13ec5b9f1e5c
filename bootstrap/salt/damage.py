"""Shell that finds damaged files on the admin node. They count as missing, so a run writes them again.

Otherwise a damaged record would pass as proof that the node belongs to another state folder.
"""

from __future__ import annotations

from bootstrap.salt.files import ARTIFACTS
from bootstrap.topology.model import CA_FILE

KEY_ID = "/var/lib/utopia/secrets-key-id"
_CHECKED = "/run/utopia-artifacts"  # so each artifact is read once after a boot, and again when it has changed
_FACTS = "stat -c '%i %s %z %n'"

CA_IS_WHOLE = (
    f"grep -qsax -e '-----END CERTIFICATE-----' {CA_FILE} && ! LC_ALL=C grep -qa '[^[:print:][:space:]]' {CA_FILE}"
)
# Prints their paths. The name of an artifact is its checksum.
FIND = f"""\
{CA_IS_WHOLE} || echo {CA_FILE}
grep -qsaxE '[0-9a-f]{{12}}' {KEY_ID} || echo {KEY_ID}
{_FACTS} {ARTIFACTS}/sha256/* 2>/dev/null | while read -r facts; do
  file=${{facts##* }}
  if grep -qsxF "$facts" {_CHECKED}; then :
  elif echo "${{file##*/}}  $file" | sha256sum --check --status 2>/dev/null; then echo "$facts" >>{_CHECKED} || true
  else echo "$file"; fi
done
"""


def checked(artifact: str) -> str:
    """Return a command that notes a served artifact as whole."""
    return f"{_FACTS} {artifact} >>{_CHECKED} || true"
