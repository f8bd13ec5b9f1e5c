"""Copy files to a host: one tar archive over stdin, each file moved to its place by a rename.

Secrets are in the archive only, so they are in no argument list, and files are 0600 from the start.
"""

from __future__ import annotations

import re
import tarfile
from collections.abc import Mapping

from bootstrap.base import tar

_SUFFIX = ".utopia-new"
_PATH = re.compile(r"(/[A-Za-z0-9@_+][A-Za-z0-9@._+-]*|/\.[a-z][A-Za-z0-9._-]*)+/?")

# Read the archive, then rename. A file is always complete: the old one or the new one. Equal files stay.
# The others are printed as "changed PATH" and collected in $changed.
# Times are not kept: Salt's file server treats a file with the old time as unchanged.
# Every Debian has Perl. The shell would start up to four programs for each of hundreds of files.
_RENAME = f"""
sub held {{
  open(my $file, "<:raw", $_[0]) or die "cannot read $_[0]: $!\\n";
  local $/;
  (stat $file)[2] . " " . <$file>;
}}
while (<STDIN>) {{
  m{{^(.*)\\Q{_SUFFIX}\\E$}} or next;
  my ($new, $old) = ("/$1{_SUFFIX}", "/$1");
  if (-f $old && held($new) eq held($old)) {{ unlink $new or die "cannot remove $new: $!\\n"; next }}
  rename $new, $old or die "cannot replace $old: $!\\n";
  print " $old";
}}"""
UNPACK = f"""\
umask 022
names=$(tar --extract --verbose --preserve-permissions --no-same-owner --touch --directory=/ --file=-)
changed=$(echo "$names" | LC_ALL=C perl -e '{_RENAME}')
for name in $changed; do echo "changed $name"; done
"""


def changed_of(output: str) -> list[str]:
    """Return the paths that UNPACK reported as changed."""
    return [line.removeprefix("changed ") for line in output.splitlines() if line.startswith("changed /")]


def pack(files: Mapping[str, tuple[bytes, int]]) -> bytes:
    """Return an archive for UNPACK. Keys are absolute paths. A key that ends in "/" is a folder with its mode."""
    members = {}
    for path, file in sorted(files.items()):
        if not _PATH.fullmatch(path):
            raise ValueError(f"a file for a host needs a plain absolute path, not '{path}'")
        members[path.lstrip("/") + ("" if path.endswith("/") else _SUFFIX)] = file
    return tar.pack(members, tarfile.GNU_FORMAT)
