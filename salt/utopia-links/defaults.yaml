# Calls between applications. `settings: {utopia-links: {...}}` of an environment overrides these keys.
closed: false  # true: containers reach only what they name in `uses`. It is true in new production environments
# Agents whose kernel has no nftables. Their containers get no short names, and call through the edges.
# If an open environment does not set it, it has the value of `firewall.except`.
except: []
packages: [nftables, conntrack]  # Debian packages to install
