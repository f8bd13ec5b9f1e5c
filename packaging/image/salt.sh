#!/bin/sh
# Installs Salt into the container of a bake. apt runs at the same time and takes longer, so it goes first.
set -eu
bake=/run/utopia-bake
nice sh "$bake/salt-venv/install.sh" "$bake/wheelhouse"
# Once here, not on every machine. Python compiles what is left out if it is ever imported.
nice /opt/saltstack/salt/bin/python -m compileall -q -x '/(libcloud|virtualenv|pygments|tests?)/' /opt/saltstack/salt/lib
