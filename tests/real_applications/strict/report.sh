#!/bin/sh -e
touch /home/app/.ssh/known_hosts
echo "$(uname -n) $(id -un) $URL $OWN $(stat -c %U:%a /home/app/.ssh/key)"
