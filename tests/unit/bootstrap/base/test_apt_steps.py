"""Test which lines of apt become progress."""

from bootstrap.base import apt_steps

OUTPUT = """\
E: Could not get lock /var/lib/apt/lists/lock - open (11: Resource temporarily unavailable)
Get:1 http://me:secret@mirror.example/debian bookworm InRelease [151 kB]
Waiting for cache lock: Could not get lock /var/lib/dpkg/lock-frontend. It is held by process 7 (unattended-upgr)...
Waiting for cache lock: Could not get lock /var/lib/dpkg/lock-frontend. It is held by process 7 (unattended-upgr)...
Reading package lists...
Need to get 65.2 MB of archives.
Unpacking runc (1.1.5) ...
Setting up runc (1.1.5) ...
"""


def test_each_step_is_reported_once():
    said = []
    read = apt_steps.reader(said.append)
    for line in OUTPUT.splitlines():
        read(line)
    assert said == [
        "waiting for apt's lock",
        "downloading the lists of packages",
        "waiting for apt's lock, held by unattended-upgr (process 7)",
        "downloading 65.2 MB of packages",
        "installing the packages",
    ]
