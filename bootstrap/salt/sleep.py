"""Let Salt sleep on an environment of one host, where it would hold a quarter of the platform's memory.

systemd listens for the API. A connection, or one of Salt's commands, starts salt-awake.service. That unit starts the
daemons, holds the client back until the minion answers, and stops them when they are idle: see sleep.sh.
"""

from __future__ import annotations

import shlex
from pathlib import Path

PROGRAM = "/usr/lib/utopia/salt/sleep"
SOCKET, AWAKE = "salt-api.socket", "salt-awake.service"
SOCKET_FILE, _AWAKE_FILE = (f"/etc/systemd/system/{unit}" for unit in (SOCKET, AWAKE))

# For the API's unit. Its server takes the socket from systemd. At an orderly stop it would connect to that socket, and
# so wake itself. It keeps nothing that a kill could lose.
API_NEEDS = f"Requires={SOCKET}\nWants={AWAKE}\nAfter={SOCKET} {AWAKE}\n"
API_STOP = "KillSignal=SIGKILL\nSuccessExitStatus=SIGKILL\n"

_SOCKET = """\
# Managed by bootstrap - edit bootstrap/salt/sleep.py
[Unit]
Description=Port of Salt's API, which wakes Salt

[Socket]
ListenStream={address}:{port}
FreeBind=yes
# Otherwise the connection of a vanished client would keep Salt awake.
KeepAlive=yes
"""
# No order with master and minion: a stop of all three would wait for ExecStopPost, which waits for them.
_AWAKE = """\
# Managed by bootstrap - edit bootstrap/salt/sleep.py
[Unit]
Description=Keep Salt awake while it is needed
After=network-online.target
Wants=network-online.target

[Service]
Environment=LC_ALL=C.UTF-8 API_PORT={port}
ExecStartPre={program} start
ExecStart={program} watch
ExecStopPost={program} stop
"""
# Python runs this line of a .pth file at each start. So the commands also wake Salt when they are called by their path.
HOOK = (
    'import os, sys; os.path.basename(sys.argv[0]) in ("salt", "salt-call", "salt-cp", "salt-key", "salt-run")'
    f' and os.access("{PROGRAM}", os.X_OK) and os.system("{PROGRAM} wake")'
)

# For `units.ensure`, which then starts the API with its socket. A running API may still hold a port of its own.
BEGIN = f"""\
for folder in /opt/saltstack/salt/lib/python3*/site-packages; do
  hook={shlex.quote(HOOK)}
  grep -qsxF "$hook" $folder/utopia-wake.pth || echo "$hook" >$folder/utopia-wake.pth
done
port=$(sed -n 's/^ListenStream=//p' {SOCKET_FILE})
if ! systemctl is-active -q {SOCKET} || [ -z "$(ss -Hltn src "$port")" ]; then
  for name in {SOCKET} salt-api {AWAKE}; do
    if systemctl is-active -q $name; then systemctl stop $name; fi
  done
fi
"""
# For a host that is no longer alone. Without the program, the hook does nothing.
END = f"""\
if [ -e {SOCKET_FILE} ]; then
  for name in {AWAKE} {SOCKET}; do
    if systemctl cat $name >/dev/null 2>&1; then systemctl stop $name; fi
    if systemctl is-failed -q $name; then systemctl reset-failed $name; fi
  done
  if systemctl is-enabled -q salt-minion; then systemctl start --no-block salt-minion; fi
  rm -f {PROGRAM} {_AWAKE_FILE} {SOCKET_FILE}
  systemctl daemon-reload
fi
"""
# Waits for the API too. It repairs nothing: without its socket, Salt stays as it is.
WAKE = f"if systemctl is-active -q {SOCKET}; then {PROGRAM} wake salt-api; fi;"


def files(address: str, port: int) -> dict[str, tuple[bytes, int]]:
    """Return the units and their program. Only root may run it, so the hook skips it for other users."""
    return {
        SOCKET_FILE: (_SOCKET.format(address=address, port=port).encode(), 0o644),
        _AWAKE_FILE: (_AWAKE.format(program=PROGRAM, port=port).encode(), 0o644),
        PROGRAM: (Path(__file__).with_suffix(".sh").read_bytes(), 0o700),
    }
