#!/bin/sh
# Installs Salt into the container of a bake. apt runs at the same time and takes longer, so it goes first.
set -eu
bake=/run/utopia-bake
nice sh "$bake/salt-venv/install.sh" "$bake/wheelhouse"
python3 -I "$bake/salt/_modules/checksums.py" make /opt/saltstack/salt/.seal /opt/saltstack/salt
# Once here, not on every machine. Salt never imports most of its dependencies, so those get bytecode by being imported.
python=/opt/saltstack/salt/bin/python
packages=$(echo /opt/saltstack/salt/lib/*/site-packages)
nice $python -m compileall -q -x '/(cloud|ssh/wrapper|tests?)/' "$packages/salt" "$packages/tornado" "$packages/zmq"
nice $python -c 'import cheroot.ssl.builtin, cherrypy._cpwsgi_server, salt.master, salt.netapi.rest_cherrypy.app'
