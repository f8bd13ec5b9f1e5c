# Our own services: the packages that they need, and the folder of their releases.
packages: [python3, python3-venv]  # Debian packages to install
folder: /opt/utopia/services  # where releases are unpacked
kept: 3  # releases that stay; a running service also keeps the one that it started with
# Logins for the APIs of the scheduler and the router, in addition to `operator`: {NAME: {groups: [/shop], may: write}}.
# `may` is read or write. The password of each is the secret login-NAME.
logins: {}
