"""The module paths of earlier releases, each with that of today. A package takes its modules along."""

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
_OPERATIONS = "diff node recovery rehearsal restore rotation updates"
_LIVE = (
    "agent_changes drain identity index known last_copies masters members reboot resume saved_copies scheduler "
    "services waiting"
)
MOVED = {
    f"bootstrap.{old}": f"bootstrap.{new}"
    for old, new in (
        *((name, f"{package}.{name}") for package, names in _PACKAGES.items() for name in names.split()),
        *((f"salt_{name}", f"salt.{name}") for name in ("api", "events", "files", "install", "keys", "master")),
        *((f"ssh_{name}", f"ssh.{name}") for name in ("config", "connections", "errors", "keys")),
        *((f"checks.{name}", f"topology.{name}") for name in ("draft", "fields", "finding")),
        *((f"phases.{name}", f"operations.{name}") for name in _OPERATIONS.split()),
        # These left a package that moved. `from OLD import name` asks for them below the package's new path.
        *((f"operations.node.{name}", f"phases.live.{name}") for name in _LIVE.split()),
        *((f"operations.recovery.{name}", f"phases.live.{name}") for name in ("marks", "scheduler")),
        ("phases.key_rotation", "operations.rotation.key_rotation"),
        ("phases.safety", "phases.live.safety"),
        ("checks", "topology.rules"),
        ("guard", "cli._guard"),
        ("preflight.given", "preflight.operator_secrets"),
        ("preflight.rules.room", "preflight.rules.capacity"),
        ("salt.api_launcher", "salt.launcher"),
        ("salt_returns", "salt.returns"),
        ("verify", "contracts.verification"),
    )
}
