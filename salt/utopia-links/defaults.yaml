# Calls between applications. `settings: {utopia-links: {...}}` of an environment overrides these keys.
closed: false  # true: containers reach only what they name in `uses`. It is true in new production environments
except: []  # agents whose kernel has no nftables. Their containers get no short names, and call through the edges
packages: [nftables, conntrack]  # Debian packages to install
