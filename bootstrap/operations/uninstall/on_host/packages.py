"""Remove the packages that we installed, unless the owner has come to depend on them."""

import hashlib
import re
from dataclasses import dataclass

from . import apt_history
from .deleting import Deleter
from .host import Host, HostError, reason
from .order import Order, Record

_APT = ("apt-get", "--quiet", "--yes", "-oDPkg::Lock::Timeout=300", "-oAPT::Get::AutomaticRemove=false")
_OURS_ALONE = "utopia-mesos"  # dpkg installs it, so apt's history lacks it
_FOR_THE_OPERATOR = ("openssh-server", "python3", "sudo")
_CLOCK = "chrony"


@dataclass(frozen=True)
class Package:
    """`needs`: lists of alternatives. `conffiles`: path -> MD5. Without `is_installed`, only these are left."""

    is_installed: bool
    needs: list[set[str]]
    provides: set[str]
    conffiles: dict[str, str]


def status(host: Host) -> dict[str, Package]:
    """Return what dpkg knows."""
    found: dict[str, Package] = {}
    for entry in host.text("/var/lib/dpkg/status").split("\n\n"):
        fields = dict(re.findall(r"(?m)^([\w-]+): (.*)$", entry))
        state = fields.get("Status", "not-installed").split()[-1]
        if state != "not-installed":
            needs = f"{fields.get('Depends', '')},{fields.get('Pre-Depends', '')}".split(",")
            name, earlier = fields["Package"], found.get(fields["Package"])  # of another architecture
            found[name] = Package(
                state != "config-files" or bool(earlier and earlier.is_installed),
                [_names(need, "|") for need in needs if need.strip()] + (earlier.needs if earlier else []),
                {name, *_names(fields.get("Provides", ""), ",")},
                dict(re.findall(r"(?m)^ (/\S+) ([0-9a-f]{32})", entry)),
            )
    return found


def choose(host: Host, record: Record) -> tuple[set[str], dict[str, str]]:
    """Return the packages that go, and those of ours that stay for a reason of their own."""
    known = status(host)
    going = {*record["packages"], _OURS_ALONE} & known.keys()
    held = {name: why for name, why in record["held"].items() if name in going}
    held |= dict.fromkeys(going.intersection(_FOR_THE_OPERATOR), "you may need it to work on this host")
    held |= {name: f"you have changed {path}" for name in sorted(going) if (path := _edited(host, known[name]))}
    going -= held.keys()
    if "docker.io" in known and "docker.io" not in going:
        going.discard("docker-cli")  # on Debian 13, the engine only recommends its client
    while needed := _needed(known, going):
        going -= needed.keys()
        held |= {name: f"{user} needs it" for name, user in needed.items() if user not in record["packages"]}
    return going, held


def remove(host: Host, deleter: Deleter, order: Order, record: Record) -> None:
    """Purge them, and install again what they had displaced."""
    if host.find("/var/lib/dpkg/updates/*"):  # an interrupted run
        host.run("dpkg", "--force-confold", "--configure", "--pending")
    _bring_back(host, record)
    going, held = choose(host, record)
    host.left |= {f"package {name}": why for name, why in held.items()}
    spared = {name: path for name in going if (path := _endangered(host, deleter, name))}
    host.left |= {f"settings of the package {name}": f"its purge would delete {path}" for name, path in spared.items()}
    known = status(host)
    if installed := sorted(name for name in going if known[name].is_installed):
        if others := _removed_by(host, "remove", *installed) - going:
            raise HostError(f"apt would also remove {', '.join(sorted(others))}; see `apt-get --fix-broken install`")
        host.run(*_APT, "remove", *installed)
        host.changes += len(installed)
    if purged := sorted(going.intersection(status(host)) - spared.keys()):
        host.run(*_APT, "purge", *purged)
    known = status(host)
    for name in sorted(set(record["packages"]).intersection(order["packages"]) - known.keys()):
        for path in order["packages"][name]["paths"]:
            if not path.endswith("/"):
                deleter.delete_if_newer(path)
            deleter.prune(path.rpartition("/")[0])
    if not apt_history.read(host).strip() or not record["packages"]:
        host.warnings.append("apt's history shows no installation of ours, so Debian's packages stay")


def _bring_back(host: Host, record: Record) -> None:
    """Install the owner's time daemon, which takes the place of chrony. If that fails, chrony keeps the time."""
    known = status(host)
    missing = [name for name in record["displaced"] if name not in known or not known[name].is_installed]
    if not missing or _CLOCK not in record["packages"] or _CLOCK in choose(host, record)[1]:
        return
    host.attempt(*_APT, "update")  # the old lists may do
    install = ("-oDpkg::Options::=--force-confold", "--no-install-recommends", "install", *missing)
    try:
        if others := _removed_by(host, *install) - set(record["packages"]):
            why = f"apt would remove {', '.join(sorted(others))}"
        else:
            done = host.attempt(*_APT, *install)
            why = reason(done) if done.returncode else ""
    except HostError as error:
        why = str(error)
    if why:
        record["held"][_CLOCK] = f"your {', '.join(missing)} could not be installed again: {why}"
    else:
        host.changes += len(missing)


def _removed_by(host: Host, *words: str) -> set[str]:
    return set(re.findall(r"(?m)^(?:Remv|Purg) ([^\s:]+)", host.run(*_APT, "--simulate", *words)))


def _needed(known: dict[str, Package], going: set[str]) -> dict[str, str]:
    """Return those of `going` that a package which stays needs, each with that package."""
    staying = {name: each for name, each in known.items() if each.is_installed and name not in going}
    provided = {name for each in staying.values() for name in each.provides}
    return {
        name: user
        for user, each in staying.items()
        for need in each.needs
        if need.isdisjoint(provided)
        for name in going
        if known[name].is_installed and not need.isdisjoint(known[name].provides)
    }


def _edited(host: Host, package: Package) -> str:
    for path, digest in package.conffiles.items():
        is_theirs = host.at(path).is_file() and not host.is_marked(path)
        if is_theirs and hashlib.md5(host.at(path).read_bytes(), usedforsecurity=False).hexdigest() != digest:
            return path
    return ""


def _endangered(host: Host, deleter: Deleter, name: str) -> str:
    """Return a folder that the package's own script deletes at a purge, and that has something which must stay."""
    script = host.text(f"/var/lib/dpkg/info/{name}.postrm").replace("\\\n", " ")
    lines = re.findall(r"(?m)^.*(?:\brm\s+-\w*[rR]|\brm\b.*\*|nuke).*$", script)
    found = (path.rstrip("/") for line in lines for path in re.findall(r"/(?:etc|opt|var/lib|var/log)/[\w./-]+", line))
    return next(filter(deleter.holds, found), "")


def _names(text: str, separator: str) -> set[str]:
    return {re.split(r"[\s:(]", each.strip())[0] for each in text.split(separator) if each.strip()}
