"""Install the Debian packages of `make test` in one run of apt.

Each test installs what it lacks, so this list only saves time: every run of apt reads all package lists again.
`--basic` installs only BASIC, before each suite.
"""

import subprocess
import sys

from bootstrap.base import engine

# Program -> package. Tests use these without installing them, and a minimal Debian lacks them.
BASIC = {
    **engine.BUILDING_PROGRAMS,
    "curl": "curl",
    "ip": "iproute2",
    "ps": "procps",
    "ssh-keygen": "openssh-client",
    "systemd-analyze": "systemd",
    "tmux": "tmux",
}
PACKAGES = (
    *("default-jre-headless", "unzip"),
    *("libapr1", "libaprutil1", "libcurl4", "libsasl2-modules", "libserf-1-1", "libsvn1"),  # for Mesos
    *("haproxy", "curl", "python3-grpcio", "docker-registry", "prometheus", "chromium-headless-shell"),
    *("restic", "openssh-client", "openssh-sftp-server", "rsyslog", "rsyslog-elasticsearch", "ruby"),
    *("nftables", "conntrack", "iproute2", "zsh", "fish", "libnss-wrapper", "libwrap0", "prometheus-alertmanager"),
    *("prometheus-node-exporter", "busybox", "etcd-server"),
)


def install(packages, why):
    """Install the missing packages. Unlike `engine.install`, this also finds those without a command."""
    query = ["dpkg-query", "-W", "-f", "${Package} ${db:Status-Status}\n", *packages]
    known = subprocess.run(query, capture_output=True, text=True, check=False).stdout.splitlines()
    missing = {f"package {name}": name for name in packages if f"{name} installed" not in known}
    engine.install(missing, print, why=why)


if __name__ == "__main__":
    engine.install(BASIC, print, why="the tests use real programs")
    if sys.argv[1:] != ["--basic"]:
        install(PACKAGES, "the tests use real programs")
