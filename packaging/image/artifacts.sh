#!/bin/sh
# Copies the artifacts of a bake to where the install steps look for them.
set -eu
echo "step: artifacts"
install -d /var/cache/utopia/artifacts
cp -RT /run/utopia-bake/artifacts /var/cache/utopia/artifacts
