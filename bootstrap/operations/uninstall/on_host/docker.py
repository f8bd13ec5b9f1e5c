"""Give Docker back to the owner, or prepare its removal if we installed it and it has nothing of the owner."""

from . import merged, originals, packages, survey
from .deleting import Deleter
from .engine import Engine, matches, name_of, names
from .host import HOME, Host, reason
from .order import Order, Record

PACKAGE = "docker.io"
_CLAIMED = f"{HOME}/docker-keys"  # salt/_modules/docker_settings.py
_SERVICES = ("docker.socket", "docker.service", "containerd.service")


def hand_back(host: Host, deleter: Deleter, order: Order, record: Record) -> None:
    """Remove our images and settings. If the package must stay, `record` gets the reason."""
    engine, is_installed = Engine(host), host.has("dockerd")
    fault = engine.fault() if is_installed else ""
    if is_installed and not fault and "docker" in record["components"]:
        _remove_images(host, engine, order)
    record["held"].pop(PACKAGE, None)
    if fault:
        record["held"][PACKAGE] = f"it does not answer, so it may have your containers: {fault}"
    elif is_installed and (things := engine.owners_things(order)):
        record["held"][PACKAGE] = f"it has {things[0]}" + (f" and {len(things) - 1} more" if things[1:] else "")
    stays = is_installed and PACKAGE not in packages.choose(host, record)[0]
    wanted = _settings(host, order, record, stays=stays)
    if stays and not fault and wanted != host.text(originals.DAEMON) and record["containers"] is None:
        record["containers"] = [each["Id"] for each in engine.inspect("container") if each["State"]["Running"]]
    survey.keep(host, record)
    if is_installed and not stays:
        host.run("systemctl", "stop", *_SERVICES[:2])
    if not wanted:
        deleter.delete(originals.DAEMON)
    elif wanted != host.text(originals.DAEMON):
        host.write(originals.DAEMON, wanted)
        host.changes += 1
    if stays and record["containers"] is not None:
        _restart(host, engine, record["containers"])
        record["containers"] = None
        survey.keep(host, record)


def _remove_images(host: Host, engine: Engine, order: Order) -> None:
    """Remove our names. Docker keeps an image that has another name, or that a container uses."""
    for kind in ("RepoTags", "RepoDigests"):
        for name in (name for image in engine.inspect("image") for name in image.get(kind) or ()):
            if matches(name, order["images"]) and not matches(name, order["kept_images"]):
                host.changes += not engine.failure("image", "rm", name)
    for name in (names(image)[0] for image in engine.inspect("image") if names(image)):
        if matches(name, order["images"]):
            host.left[f"image {name}"] = "a container uses it, or docker.images.keep names it"


def _settings(host: Host, order: Order, record: Record, *, stays: bool) -> str:
    text, original = host.text(originals.DAEMON), originals.text(host, originals.DAEMON)
    if "docker" not in record["components"]:
        return text
    keys = {*order["docker_keys"], *host.text(_CLAIMED).split()}
    # Without its folder, the engine would no longer show what the owner has put into it.
    keys = keys - {"data-root"} if stays else keys | {"mtu"}
    try:
        return merged.daemon(text, original, keys)
    except ValueError as error:
        host.left[originals.DAEMON] = f"it cannot be read ({error}); take out the keys {', '.join(sorted(keys))}"
        return text


def _restart(host: Host, engine: Engine, running: list[str]) -> None:
    """Containers keep the name server with which they started, and ours is gone. So they restart with the engine."""
    containers = [each for each in engine.inspect("container") if each["Id"] in running]
    if fleeting := [name_of(each) for each in containers if each["HostConfig"].get("AutoRemove")]:
        host.warnings.append(
            f"Docker was not restarted, because that would delete {', '.join(fleeting)} (started with --rm). "
            "Until you restart it or reboot, containers resolve no names"
        )
        return
    if containers:
        engine.run("stop", *(each["Id"] for each in containers))
    host.attempt("systemctl", "reset-failed", *_SERVICES)  # its limit of starts
    if (done := host.attempt("systemctl", "restart", "docker.service")).returncode:
        host.warnings.append(f"Docker does not start with your settings; see `journalctl -u docker`: {reason(done)}")
    host.changes += 1
    for each in containers:
        if why := engine.failure("start", each["Id"]):
            host.warnings.append(f"your container {name_of(each)} did not start again: {why}")
