"""Build a signed repository with New Relic's real programs, laid out like the vendor's."""

import hashlib
from pathlib import Path

from samples import debian_packages

from bootstrap.artifacts.package_key import PackageKey

PLACES = (  # as in the vendor's package
    "/usr/bin/newrelic-infra",
    "/usr/bin/newrelic-infra-service",
    "/opt/newrelic-infra/newrelic-integrations/bin/nri-docker",
)
UNIT = f"[Service]\nExecStart={PLACES[1]}\nRuntimeDirectory=newrelic-infra\n[Install]\nWantedBy=multi-user.target\n"


def build(root: Path, programs: Path) -> None:
    """Add the agent's package. Those of its integrations for HAProxy and Elasticsearch are empty."""
    files = {place: programs / Path(place).name for place in PLACES}
    debian_packages.build(root, "newrelic-infra", "1", {**files, "/etc/systemd/system/newrelic-infra.service": UNIT})
    for name in ("nri-haproxy", "nri-elasticsearch"):
        debian_packages.build(root, name, "1")


def publish(root: Path, suite: str, key: PackageKey) -> None:
    """Sign the packages in `root` as the component main of a suite."""
    folder, index, listed = root / "dists" / suite, "main/binary-amd64/Packages", (root / "Packages").read_bytes()
    (folder / index).parent.mkdir(parents=True)
    (folder / index).write_bytes(listed)
    text = (
        f"Codename: {suite}\nDate: Wed, 01 Jan 2025 00:00:00 UTC\nArchitectures: amd64\nComponents: main\n"
        f"SHA256:\n {hashlib.sha256(listed).hexdigest()} {len(listed)} {index}\n"
    )
    (folder / "InRelease").write_bytes(key.clear_sign(text.encode()))
