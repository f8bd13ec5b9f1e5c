"""Check a machine before anything is installed on it."""

import shutil
import socket
from pathlib import Path

KERNEL = Path("/proc/sys")


def named(name, address):
    """Fail unless this machine is called `name` and the name resolves to `address`, not to loopback."""
    faults = __salt__["machine.naming_faults"](name, address)
    # A dry run may come before the hosts file exists. That is no failure.
    result = (None if __opts__["test"] else False) if faults else True
    comment = "; ".join(faults) or f"{name} is {address}"
    return {"name": name, "result": result, "comment": comment, "changes": {}}


def renamed(name):
    """Give the machine the host name `name`, now and in /etc/hostname. hostnamectl would need D-Bus."""
    fault = "" if (found := socket.gethostname()) == name else f"the machine calls itself {found}"
    return _repaired(name, fault, ["sh", "-c", 'echo "$0" >/etc/hostname && hostname "$0"', name])


def without_swap(name):
    """Switch off all swap areas. Another state removes them from the boot configuration.

    `cmd.run` with `onlyif` would take half a second in every run.
    """
    areas = __salt__["machine.swap_areas"]()
    if not areas:
        return {"name": name, "result": True, "comment": "no swap", "changes": {}}
    if __opts__["test"]:
        return {"name": name, "result": None, "comment": f"{', '.join(areas)} would be switched off", "changes": {}}
    done = __salt__["cmd.run_all"](["swapoff", "--all"], python_shell=False)
    if done["retcode"]:
        return {"name": name, "result": False, "comment": f"swapoff: {done['stderr']}", "changes": {}}
    return {"name": name, "result": True, "comment": "switched off", "changes": {"swap": f"off: {', '.join(areas)}"}}


def tuned(name, settings):
    """Load the file `name`, which has these `settings`, if the kernel has other values. Other tools change them."""
    wrong = [
        f"{key} is {found}, must be {value}"
        for key, value in settings.items()
        if (found := _kernel_value(key)).split() != str(value).split()
    ]
    return _repaired(name, "; ".join(wrong), ["sysctl", "--quiet", "--load", name])


def on_loopback(name):
    """Give the loopback interface the address `name`. A restart of the host's network removes it."""
    show = ["ip", "-oneline", "address", "show", "dev", "lo"]  # a dry run may come before its package
    found = __salt__["cmd.run_stdout"](show, python_shell=False) if shutil.which("ip") else ""
    fault = "" if f" {name}/32 " in found else "the loopback interface lacks this address"
    return _repaired(name, fault, ["ip", "address", "replace", f"{name}/32", "dev", "lo"])


def _kernel_value(key):
    file = KERNEL / (key if "/" in key.partition(".")[0] else key.translate(str.maketrans("./", "/.")))  # sysctl.d(5)
    return file.read_text(encoding="utf-8").strip() if file.exists() else "missing"


def _repaired(name, fault, command):
    if not fault or __opts__["test"]:
        return {"name": name, "result": None if fault else True, "comment": fault or "in force", "changes": {}}
    done = __salt__["cmd.run_all"](command, python_shell=False)
    if done["retcode"]:
        return {"name": name, "result": False, "comment": f"{fault}: {done['stderr']}", "changes": {}}
    return {"name": name, "result": True, "comment": "repaired", "changes": {"repaired": fault}}
