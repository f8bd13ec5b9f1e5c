#!/bin/sh
# Makes a file system of Debian.
#   base.sh OUT.tar SUITE SOURCES_FILE PACKAGES_FILE [OPTION OF MMDEBSTRAP...]
# Mirrors, proxies and keys are those of this machine's own apt configuration. With an empty SOURCES_FILE, for example on
# Ubuntu, they are Debian's own. Left out: documentation, and 200 MB of raw time zone data that Prometheus' pages do not use.
set -eu
out=$1 suite=$2 sources=$3 packages=$(grep -v '^#' "$4" | paste -sd, -)
shift 4
if [ -s "$sources" ]; then set -- "$@" "$suite" "$out" "$sources"; else set -- "$@" "$suite" "$out"; fi
# Not --dpkgopt: with that, mmdebstrap sends each essential package through a slow filter, before dpkg unpacks it again.
# An interrupted build is discarded, so dpkg need not wait for the disk.
export LEFT_OUT='path-exclude=/usr/share/doc/*
path-include=/usr/share/doc/*/copyright
path-exclude=/usr/share/man/*
path-exclude=/usr/share/locale/*
path-exclude=/usr/share/javascript/moment-timezone/data/*'
exec mmdebstrap --variant=minbase --format=tar --include="$packages" \
    --aptopt='Acquire::Languages "none"' \
    --extract-hook='set -e; cd "$1"; rm -rf usr/share/doc/* usr/share/man/* usr/share/locale/*
        mkdir -p etc/dpkg/dpkg.cfg.d; cd etc/dpkg/dpkg.cfg.d
        echo "$LEFT_OUT" >99mmdebstrap; echo force-unsafe-io >unsafe-io' \
    --customize-hook='rm "$1/etc/dpkg/dpkg.cfg.d/unsafe-io"' \
    "$@"
