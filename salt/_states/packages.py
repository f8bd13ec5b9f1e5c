"""Install the packages of a new node together, and finish an installation that a power cut has interrupted."""

import fcntl
from pathlib import Path
from typing import Any

__salt__: dict[str, Any]
__opts__: dict[str, Any]
__states__: dict[str, Any]
__pillar__: dict[str, Any]
__grains__: dict[str, Any]

_SET_UP = Path("/etc/utopia/hosts")
_LATER = Path("/run/utopia-packages")  # components whose packages remain; locked during their installation
_UNITS = Path("/etc/systemd/system")
# Each would start a unit of its name, without `-server`, and without TLS. The components mask them too.
_MASKED = ("etcd-server", "prometheus-alertmanager", "prometheus-elasticsearch-exporter", "prometheus-node-exporter")


def gathered(name: str) -> dict[str, Any]:
    """On a new node, install the packages of the pillar's `gather.now`, and leave `gather.later` to `remaining`."""
    wanted = __pillar__.get("gather")
    if __opts__["test"] or not wanted:
        return _result(name)
    with _LATER.open("a", encoding="utf-8") as later:
        fcntl.flock(later, fcntl.LOCK_EX)  # the job of an interrupted run may still be installing
        later.truncate(0)
        if _SET_UP.exists():
            return _result(name)
        ret = _install(name, wanted["now"], refresh=True)
        if ret["changes"]:  # apt's lists are current
            later.write(" ".join(wanted["later"]))
        return ret


def remaining(name: str) -> dict[str, Any]:
    """Install what `gathered` has left. Other runs continue meanwhile, and must not use apt."""
    if __opts__["test"] or not _LATER.exists() or not _LATER.stat().st_size:
        return _result(name)
    try:
        with _LATER.open("r+", encoding="utf-8") as later:
            fcntl.flock(later, fcntl.LOCK_EX)
            components = later.read().split()
            later.truncate(0)
            __salt__["states.step_aside"]()
            return _install(name, components, refresh=False)
    finally:
        __salt__["states.step_back"]()


def _install(name: str, components: list[str], *, refresh: bool) -> dict[str, Any]:
    """A failure is only a warning. Each component then installs its own packages, and reports its own error."""
    names = sorted({package for each in components if each in __pillar__["components"] for package in _of(each)})
    if not names:
        return _result(name)
    for unit in (_UNITS / f"{package.removesuffix('-server')}.service" for package in names if package in _MASKED):
        if not unit.exists():
            unit.unlink(missing_ok=True)  # a broken link
            unit.symlink_to("/dev/null")
    done = __states__["pkg.installed"](name, pkgs=names, refresh=refresh, install_recommends=False)
    if done["result"]:
        return _result(name, comment=done["comment"], changes=done["changes"])
    reason = " ".join(" ".join(done["comment"].splitlines()[-5:]).split())
    return _result(name, warnings=[f"apt failed for all roles together, so each role tries alone: {reason}"])


def _of(component: str) -> list[str]:
    settings = __pillar__["settings"].get(component, {})
    found = [*settings.get("packages", ()), *settings.get("packages_of", {}).get(__grains__["oscodename"], ())]
    return [*found, settings["package"]] if component == "java" else found  # other single ones are not Debian's


def _result(name: str, **more: Any) -> dict[str, Any]:
    return {"name": name, "result": True, "comment": "each role installs its packages", "changes": {}, **more}


def finished(name: str) -> dict[str, Any]:
    """Run the program `name` (base/files/finish-packages).

    If it fails, the run continues: the package may be the owner's, and our states may have nothing to install.
    """
    ret: dict[str, Any] = {"name": name, "result": True, "comment": "no installation is unfinished", "changes": {}}
    if not Path(name).exists():  # in a dry run
        return {**ret, "result": None, "comment": "the packages would be checked"}
    done = __salt__["cmd.run_all"](["sh", name, *(["--check"] if __opts__["test"] else [])])
    faults = "; ".join(done["stdout"].splitlines())
    if done["retcode"]:
        reason = " ".join(done["stderr"].splitlines()[-5:])
        what = f"the repair of packages failed ({faults})" if faults else "the packages cannot be checked"
        warning = f"{what}: {reason.rstrip('.')}. Correct that, and run `sudo {name}` there"
        return {**ret, "comment": warning, "warnings": [warning]}
    if not faults:
        return ret
    if __opts__["test"]:
        return {**ret, "result": None, "comment": f"{faults}; this would be repaired"}
    return {**ret, "comment": faults, "changes": {"repaired": faults}}
