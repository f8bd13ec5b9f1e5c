"""The module paths of 0.1.0, each with that of today."""

_PACKAGES = {  # with the modules that moved into them
    "artifacts": (
        "admin_packages apt_sources builders fetching mirror package_key package_repository pip_fetch wheelhouse"
    ),
    "base": "engine errors file_lock paths process report terminal",
    "drivers": "baking image",
    "health": "canary log_index status",
    "phases": "execute",
    "preflight": "host_facts",
    "salt": "units whose_machines",
    "ssh": "file_tree host_keys hosts known_hosts sudo_password",
    "state": "certificates journal secrets state_folder",
    "topology": (
        "catalogue component_settings config ensemble_record environments firewall model plan pure_yaml ranges "
        "scraping yaml_edit"
    ),
}
_RULES = (
    "drivers ensemble_steps ensembles log_shipping marathon_flags nodes ports providers resources roles settings "
    "ssh_driver versions waivers"
)
MOVED = {
    f"bootstrap.{old}": f"bootstrap.{new}"
    for old, new in (
        *((name, f"{package}.{name}") for package, names in _PACKAGES.items() for name in names.split()),
        *((f"salt_{name}", f"salt.{name}") for name in ("api", "events", "files", "install", "keys", "master")),
        *((f"ssh_{name}", f"ssh.{name}") for name in ("config", "connections", "errors", "keys")),
        *((f"checks.{name}", f"topology.rules.{name}") for name in _RULES.split()),
        *((f"checks.{name}", f"topology.{name}") for name in ("draft", "fields", "finding")),
        ("checks", "topology.rules"),
        ("guard", "cli._guard"),
        ("preflight.given", "preflight.operator_secrets"),
        ("preflight.rules.room", "preflight.rules.capacity"),
        ("salt_returns", "salt.returns"),
        ("verify", "contracts.verification"),
    )
}
