"""Install fluent-package: from the operator's file, from the node's package sources, or from its publisher."""

import tempfile
from pathlib import Path

NAME = "fluent-package"
_APT = ("apt-get", "--quiet", "--yes", "-oDPkg::Lock::Timeout=300")
# Our configuration has the path of the package's own.
_INSTALL = (*_APT, "-oDpkg::Options::=--force-confold", "install", "--no-install-recommends", "--allow-downgrades")


def supplied(name):
    """Install the package in the file `name`."""
    if __opts__["test"] and not Path(name).exists():
        return _result(name, None, "would be installed")
    try:
        version = _run("dpkg-deb", "--field", name, "Version")
    except ValueError as error:
        return _result(name, False, f"{error}\nCorrect the file of {NAME} in your artifacts.yaml")
    return _installed(name, version, lambda: _run(*_INSTALL, name))


def published(name, settings, codename, closed):
    """Install `settings.version`. The node's own sources come first. In a `closed` network there are no others."""
    version = settings["version"]

    def install():
        if f"| {version} |" in " ".join(_run("apt-cache", "madison", NAME).split()):
            return _run(*_INSTALL, f"{NAME}={version}")
        if closed:
            raise ValueError(
                f"the packages on the admin node do not include {NAME} {version}. "
                "Create a mirror for today's topology (bootstrap artifacts mirror), and import it"
            )
        with tempfile.TemporaryDirectory(prefix=f"{NAME}-", dir="/var/tmp") as folder:
            return _run(*_INSTALL, str(__salt__["fluent_package.download"](settings, codename, folder)))

    return _installed(name, version, install)


def _installed(name, version, install):
    shown = ["dpkg-query", "--show", "--showformat=${db:Status-Status} ${Version}", NAME]
    status, _, old = __salt__["cmd.run_all"](shown, python_shell=False, ignore_retcode=True)["stdout"].partition(" ")
    old = old if status == "installed" else ""
    if old == version:
        return _result(name, True, f"{NAME} {version} is installed")
    if __opts__["test"]:
        return _result(name, None, f"{NAME} {version} would be installed")
    try:
        _run(*_APT, "update")  # for its dependencies
        install()
    except ValueError as error:
        return _result(name, False, f"{NAME} was not installed: {error}")
    return _result(name, True, f"{NAME} {version} was installed", {NAME: {"old": old, "new": version}})


def _run(*command):
    environment = {"DEBIAN_FRONTEND": "noninteractive", "NEEDRESTART_SUSPEND": "1"}
    done = __salt__["cmd.run_all"](list(command), python_shell=False, ignore_retcode=True, env=environment)
    if done["retcode"]:
        lines = f"{done['stdout']}\n{done['stderr']}".strip().splitlines()[-12:]
        raise ValueError("\n".join([f"{command[0]} ended with {done['retcode']}", *lines]))
    return done["stdout"].strip()


def _result(name, result, comment, changes=None):
    return {"name": name, "result": result, "comment": comment, "changes": changes or {}}
