# The package of Fluentd, from its publisher's signed apt repository: docs/operate/providers.md.
# `settings: {fluent-package: {...}}` of an environment overrides these keys.
version: 6.0.4-1  # as `apt-cache policy` shows it
repository: https://fluentd.cdn.cncf.io  # the publisher's, or your copy: it has the key files, and lts/6/debian/CODENAME/
key_files: [GPG-KEY-fluent-package, GPG-KEY-td-agent]  # names of the key files in the repository
# The files may contain no other key. One of these must have signed the repository.
key_fingerprints:
  - B40948B6A3B80E90F40E841F977D7A0943FA320E  # Fluentd developers, 2023
  - BEE682289B2217F45AF4CC3F901F9177AB97ACBE  # Treasure Data, 2016
