"""Run containers as bare Debian hosts, to test installations over SSH.

Nothing of ours is in them: the base file system of packaging/image/base.sh (systemd, sshd, sudo, Python), an account
that may use sudo, and a host key of each one's own. Their network has no route to anywhere, unless a test asks for
one. Only the jump host lets the operator in; the others take SSH from the jump host alone.
"""

from __future__ import annotations

import hashlib
import subprocess
import sys
import time
from collections.abc import Iterable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

import yaml
from harness.limits import stretched

from bootstrap.artifacts import apt_sources
from bootstrap.base import engine, file_lock, paths
from bootstrap.drivers import image_base
from bootstrap.drivers.docker import CGROUP_V2_MARK
from bootstrap.drivers.docker_cli import attempt, docker, inspect, labelled
from bootstrap.drivers.docker_machine import BOOT, boot_arguments
from bootstrap.ssh import file_tree
from bootstrap.topology.debian import RELEASES, Release

LABEL = "utopia.bare"
JUMP = "jump-1"
(DEBIAN_13,) = [release for release in RELEASES if release.version == "13"]
USER, PASSWORD = "ops", "correct horse battery"  # of disposable hosts that no one else can reach
AT_ONCE = 4
BOOT_SECONDS = 120.0
_FIRST_SOURCES = "/root/sources.list"  # those that the image was built from
_CONTAINER_SH = paths.CHECKOUT / "packaging" / "image" / "container.sh"
# What the installer of a distribution does: no packages beyond Debian's, no file of ours.
_INSTALL = f"""\
rm -f /etc/ssh/ssh_host_*; : >/etc/machine-id
useradd --create-home --shell /bin/bash {USER}
systemctl disable --quiet ssh.service
for section in 1 2 3 4 5 6 7 8; do install -d "/usr/share/man/man$section"; done  # the base has no manual pages
printf 'PasswordAuthentication no\\nUseDNS no\\nMaxStartups 64:30:128\\n' >/etc/ssh/sshd_config.d/site.conf
if [ -e /etc/apt/sources.list ]; then mv /etc/apt/sources.list {_FIRST_SOURCES}; fi
rm -f /etc/apt/sources.list.d/*
"""
_FIRST_BOOT = f"""\
set -eu
ssh-keygen -q -t ed25519 -N '' -C '' -f /etc/ssh/ssh_host_ed25519_key
install -d -m 700 -o {USER} -g {USER} /home/{USER}/.ssh
echo "$1" >/home/{USER}/.ssh/authorized_keys
chown {USER}:{USER} /home/{USER}/.ssh/authorized_keys
rule='NOPASSWD: ALL'
if [ "$2" = password ]; then rule=ALL; echo '{USER}:{PASSWORD}' | chpasswd; fi
echo "{USER} ALL=(ALL) $rule" >/etc/sudoers.d/{USER}
if [ -n "$3" ]; then echo "AllowUsers {USER}@$3" >>/etc/ssh/sshd_config.d/site.conf; fi
systemctl enable --now --quiet ssh.service
cut -d' ' -f1,2 /etc/ssh/ssh_host_ed25519_key.pub
"""


@dataclass(frozen=True)
class Bare:
    """A host to create. `password`: sudo asks for one. `nested`: it runs containers itself. `memory`: 4g."""

    name: str
    address: str
    password: bool = False
    nested: bool = False
    memory: str = ""
    disk: str = "/var/lib/docker"  # the volume of a nested host: Docker's overlays cannot lie on another


def hosts_of(topology: Path, *, password: Iterable[str] = ()) -> list[Bare]:
    """Return the hosts that a topology without ranges needs."""
    nodes = yaml.safe_load(topology.read_text())["nodes"]
    return [Bare(n, str(v["address"]), n in set(password), "docker" in v["roles"]) for n, v in nodes.items()]


class BareHosts:
    """The hosts of one name, on one network. `host_keys`: name -> the key that it will show.

    Without a `release`, they run that of this machine.
    """

    def __init__(self, name: str, network: str, jump_address: str, folder: Path, release: Release | None = None):
        self.release = release or apt_sources.release()
        self.name, self.network, self.jump_address, self.folder = name, network, jump_address, folder
        self.key = folder / "operator_key"
        self.host_keys: dict[str, str] = {}

    def make(self, hosts: Iterable[Bare], *, routed: bool = False) -> None:
        """Create all hosts and the jump host, and wait until they answer. `routed`: they reach what we reach."""
        self.remove()
        engine.ensure(_quiet)
        self.folder.mkdir(parents=True, exist_ok=True)
        if not self.key.exists():
            subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", str(self.key)], check=True)
        options = [f"--label={LABEL}={self.name}", f"--subnet={self.network}", *([] if routed else ["--internal"])]
        docker("network", "create", *options, self._net)
        self.host_keys = {}
        self.add(*({JUMP: Bare(JUMP, self.jump_address)} | {host.name: host for host in hosts}).values())

    def add(self, *hosts: Bare) -> None:
        """Create more hosts, and wait until they answer."""
        reference = ensure_image(self.release)
        with ThreadPoolExecutor(AT_ONCE) as pool:
            keys = pool.map(lambda host: self._boot(host, reference), hosts)
            self.host_keys |= {host.name: key for host, key in zip(hosts, keys, strict=True)}

    def lose(self, host: str) -> None:
        """Remove a host with its disk, without a shutdown."""
        docker("rm", "--force", "--volumes", self.container(host), timeout=120)
        del self.host_keys[host]

    def connect(self, container: str, address: str) -> None:
        """Give another container an address in the hosts' network."""
        docker("network", "connect", f"--ip={address}", self._net, container)

    def install(self, host: str, *packages: str) -> None:
        """Install packages of Debian on a host with a route."""
        self.give_sources(host)
        script = f"apt-get update -qq && apt-get install -qq --no-install-recommends {' '.join(packages)}"
        docker("exec", "--env=DEBIAN_FRONTEND=noninteractive", self.container(host), "sh", "-c", script, timeout=900)

    def give_sources(self, host: str) -> None:
        """Give a host this machine's sources of Debian, its settings for downloads, and the CAs that it adds."""
        files = {
            "/etc/apt/sources.list.d/debian.sources": apt_sources.of_release(self.release),
            "/etc/apt/apt.conf.d/50-site": apt_sources.acquire_options(),
            "/etc/dpkg/dpkg.cfg.d/disposable": "force-unsafe-io\n",
        }
        for path in (*Path("/usr/local/share/ca-certificates").glob("*.crt"), *Path("/etc").glob("pip.conf")):
            files[str(path)] = path.read_text()
        script = f"set -eu\n{file_tree.UNPACK}update-ca-certificates\n"
        if not files["/etc/apt/sources.list.d/debian.sources"]:  # as on Ubuntu
            script += f"cp {_FIRST_SOURCES} /etc/apt/sources.list"
        archive = file_tree.pack({path: (text.encode(), 0o644) for path, text in files.items()})
        docker("exec", "-i", self.container(host), "sh", "-c", script, stdin=archive, timeout=120)

    def container(self, host: str) -> str:
        return f"utopia-bare-{self.name}-{host}"

    def run(self, host: str, command: str) -> str:
        """Run a command as root, without SSH, and return its output."""
        return docker("exec", self.container(host), "sh", "-c", command)

    def move(self, host: str, address: str) -> None:
        """Give a running host another address in its network."""
        length = self.network.partition("/")[2]
        change = f"ip -4 address flush dev eth0 && ip address add {address}/{length} dev eth0"
        self.run(host, f'routes=$(ip route show default); {change} && {{ [ -z "$routes" ] || ip route add $routes; }}')

    def driver(self, *, password_file: Path | None = None, password_hosts: Iterable[str] = ()) -> dict[str, object]:
        """Return the `driver` section of a topology for these hosts, with the fingerprints of their keys."""
        from bootstrap.ssh import known_hosts

        prints = {name: known_hosts.fingerprint(key).split()[1] for name, key in self.host_keys.items()}
        hosts: dict[str, dict[str, object]] = {n: {"host_key": p} for n, p in prints.items() if n != JUMP}
        for name in password_hosts:
            hosts[name]["sudo_password"] = str(password_file)
        jump = {"address": self.jump_address, "host_key": prints[JUMP]}
        return {"name": "ssh", "user": USER, "key": str(self.key), "jump": [jump], "hosts": hosts}

    def remove(self) -> None:
        """Remove all containers and networks of this name, and nothing else."""
        found = labelled("container", {LABEL: self.name})
        if found:
            docker("rm", "--force", "--volumes", *found, timeout=120)
        for network in labelled("network", {LABEL: self.name}):
            docker("network", "rm", network)

    @property
    def _net(self) -> str:
        return f"utopia-bare-{self.name}"

    def _boot(self, host: Bare, reference: str) -> str:
        name = self.container(host.name)
        arguments = [f"--name={name}", f"--hostname={host.name}", f"--network={self._net}", f"--ip={host.address}"]
        arguments += [f"--label={LABEL}={self.name}", *boot_arguments(cgroup_v2=CGROUP_V2_MARK.exists())]
        arguments += [f"--volume={host.disk}"] if host.nested else []
        arguments += [f"--memory={host.memory}", f"--memory-swap={host.memory}"] if host.memory else []
        docker("run", "--pull=never", "--detach", *arguments, reference, timeout=120)
        deadline = time.monotonic() + stretched(BOOT_SECONDS)
        while attempt("exec", name, "systemctl", "is-system-running").out.strip() not in {"running", "degraded"}:
            assert time.monotonic() < deadline, f"{name} did not boot: {attempt('logs', '--tail=20', name).tail()}"
            time.sleep(0.3)
        public = self.key.with_suffix(".pub").read_text().strip()
        arguments = [public, "password" if host.password else "none", "" if host.name == JUMP else self.jump_address]
        done = attempt("exec", "-i", name, "sh", "-s", "--", *arguments, stdin=_FIRST_BOOT.encode())
        assert done.ok, f"{name}: {done.tail()}"
        return done.out.strip()


def ensure_image(release: Release | None = None) -> str:
    """Return the image of a bare host. Build it once, from Debian's base system."""
    base = image_base.base_reference(_quiet, release)
    script = _CONTAINER_SH.read_text() + _INSTALL
    reference = f"utopia-bare:{hashlib.sha256(f'{base}{script}'.encode()).hexdigest()[:16]}"
    name = f"utopia-bare-image-{reference.partition(':')[2]}"
    # Parts of `make test` get here together, because all have waited for the base.
    with file_lock.exclusive(paths.cache_dir() / "image" / f"{name}.lock"):
        if not inspect("image", [reference]):
            attempt("rm", "--force", name)
            docker("run", f"--name={name}", "--interactive", base, "sh", "-s", stdin=script.encode(), timeout=120)
            docker("commit", f'--change=CMD ["{BOOT}"]', f"--change=LABEL {LABEL}=", name, reference)
            docker("rm", name)
    return reference


def _quiet(_node: str, text: str) -> None:
    print(f"      {text}", file=sys.__stderr__, flush=True)
