#!/usr/bin/python3
# managed by Salt - edit salt/mesos-agent/files/repair_agent_state.py
"""Repair what a power cut or an interrupted clean-up left in the state of a stopped Mesos agent.

Mesos 1.11 does not flush its checkpoints, and fails at every start on one that it cannot read. This program reads the
agent's MESOS_* variables, logs each change, and deletes only below `meta`. See salt/mesos-agent/README.md.
"""

import os
import re
import shutil
import sys
import time
from collections.abc import Callable, Iterator, Mapping
from pathlib import Path

VARINT, BYTES = 0, 2
FIXED_SIZES = {1: 8, 5: 4}  # by protobuf's wire type
UNWRITTEN = bytes(16)  # a file system can store a file's length before its content
NO_ADDRESS = b"@0.0.0.0:0"  # of a framework that the agent reaches through the master
UNITS = {"ns": 1e-9, "us": 1e-6, "ms": 1e-3, "secs": 1, "mins": 60, "hrs": 3600, "days": 86400, "weeks": 604800}
START_SECONDS = 600  # the agent has read its state by then


class DamagedError(Exception):
    """The bytes are not what Mesos wrote."""


# Not the agent's protobuf.py: that reader skips integers and accepts the field 0, so it reads unwritten bytes as a
# message. It is also a part of the package of Mesos, which may be damaged too, or may be another build.
def varint(data: bytes, at: int) -> tuple[int, int]:
    """Return protobuf's integer at a position, and the position after it."""
    value = 0
    for index, byte in enumerate(data[at : at + 10]):
        value |= (byte & 0x7F) << (7 * index)
        if byte < 0x80:
            return value, at + index + 1
    raise DamagedError


def fields(message: bytes) -> dict[int, bytes]:
    """Return the fields of a protobuf message by their numbers."""
    found, at = {}, 0
    while at < len(message):
        key, start = varint(message, at)
        if key & 7 == VARINT:
            _, at = varint(message, start)
        elif key & 7 == BYTES:
            size, start = varint(message, start)
            at = start + size
        elif key & 7 in FIXED_SIZES:
            at = start + FIXED_SIZES[key & 7]
        else:
            raise DamagedError
        if key >> 3 == 0 or at > len(message):
            raise DamagedError
        found[key >> 3] = message[start:at]
    return found


def encoded(number: int, value: int | bytes) -> bytes:
    """Return one protobuf field with a number below 16."""
    if isinstance(value, bytes):
        return bytes([number << 3 | BYTES]) + encoded(number, len(value))[1:] + value
    digits = [value >> shift & 0x7F for shift in range(0, max(value.bit_length(), 1), 7)]
    return bytes([number << 3 | VARINT, *(digit | 0x80 for digit in digits[:-1]), digits[-1]])


def has_uuid(record: dict[int, bytes]) -> bool:
    """Return whether a status update (field 2) or its acknowledgement has an id that Mesos accepts."""
    uuid = fields(record[2]).get(6, b"") if 2 in record else record.get(3, b"")
    return len(uuid) == 16 and 1 <= uuid[6] >> 4 <= 5


def whole_part(data: bytes, accepts: Callable[[dict[int, bytes]], bool] = bool) -> int:
    """Return the length of the undamaged records at the start. Each is a size of four bytes and a message."""
    at = 0
    while at < len(data):
        end = at + 4 + int.from_bytes(data[at : at + 4], "little")
        message = data[at + 4 : end]
        try:
            if end > len(data) or message.endswith(UNWRITTEN) or not accepts(fields(message)):
                break
        except DamagedError:
            break
        at = end
    return at


def content(file: Path) -> bytes:
    """Return the bytes of a file, and none if it is missing."""
    return file.read_bytes() if file.exists() else b""


def is_whole(file: Path) -> bool:
    """Return whether a checkpoint has records, and all are undamaged."""
    data = content(file)
    return 0 < len(data) == whole_part(data)


def log(text: str) -> None:
    """Write a line to the agent's journal."""
    print(f"repair-agent-state: {text}", flush=True)


def remove(path: Path, reason: str) -> None:
    """Remove a file or a link, if it exists."""
    if os.path.lexists(path):
        path.unlink()
        log(f"removed {path}: {reason}")


def rewrite(file: Path, data: bytes, reason: str) -> None:
    """Replace a file durably."""
    new = file.with_name(f"{file.name}.new")
    with new.open("wb") as stream:
        stream.write(data)
        stream.flush()
        os.fsync(stream.fileno())
    new.replace(file)
    log(f"rewrote {file}: {reason}")


def folders(parent: Path) -> Iterator[Path]:
    """Yield the subfolders, and follow no link."""
    return (path for path in sorted(parent.glob("*")) if path.is_dir() and not path.is_symlink())


def repair_reservations(work: Path) -> None:
    """Repair the list of reservations and persistent volumes, which only the original Marathon uses."""
    folder = work / "meta/resources"
    # The agent deletes each volume that a target does not list. Without a target, it keeps the last complete state.
    targets = [folder / "resources_and_operations.target", folder / "resources.target"]
    if any(target.exists() and not is_whole(target) for target in targets):
        for target in targets:
            remove(target, "this change of reservations was interrupted")
    state, copy = folder / "resources_and_operations.state", folder / "resources.info"
    if is_whole(state) or content(state) == bytes(4):  # a message without fields: nothing is reserved
        return
    if is_whole(copy):
        remove(state, f"it is damaged, and {copy.name} has the same reservations")
    elif not any(work.glob("volumes/roles/*/*")):
        for file in (state, copy):
            remove(file, "it is damaged, and this agent has no persistent volume")
    elif state.exists() or copy.exists():
        log(
            f"cannot repair {state}, the list of the persistent volumes in {work}/volumes. "
            f"Copy these volumes to a safe place, then remove {folder}"
        )


def repair_identity(agent: Path, environment: Mapping[str, str]) -> None:
    """Write the agent's description again. The name of its folder is its id."""
    info = agent / "slave.info"
    if is_whole(info):
        return
    if environment.get("MESOS_RECONFIGURATION_POLICY") != "additive" or "MESOS_HOSTNAME" not in environment:
        remove(info, "it is damaged. The agent gets a new id")
        return
    # The agent accepts its resources and attributes as additions.
    message = encoded(1, environment["MESOS_HOSTNAME"].encode()) + encoded(6, encoded(1, agent.name.encode()))
    message += encoded(8, int(environment.get("MESOS_PORT", "5051")))
    rewrite(info, len(message).to_bytes(4, "little") + message, "it was damaged. The agent keeps its id")


def renew_provider_registry(agent: Path) -> None:
    """Remove a LevelDB that stays empty without resource providers. Only LevelDB could find its damage."""
    registry = agent / "resource_provider_registry"
    if registry.exists() and not (agent / "resource_providers").exists():
        shutil.rmtree(registry)
        log(f"removed {registry}, as before each start: it is unused, and the agent creates it again")


def repair_framework(framework: Path) -> None:
    """Repair the two files that describe a framework."""
    info, address = framework / "framework.info", framework / "framework.pid"
    if not is_whole(info):
        # The next task brings the description back. Its old runs must not return then, with stale process ids.
        for executor in folders(framework / "executors"):
            remove(executor / "runs/latest", "the description of its framework is lost")
        remove(info, "it is damaged")
    elif not re.fullmatch(rb"[^\0]*@[^\0]+:[0-9]+", content(address)):
        rewrite(address, NO_ADDRESS, "it was damaged. The master sends the address again")


def repair_executor(executor: Path, sandboxes: Path) -> None:
    """Repair the files of an executor. The agent ignores one without a description or without a latest run."""
    latest = executor / "runs/latest"
    if not latest.exists():
        remove(latest, "its run was already deleted")
    if not is_whole(executor / "executor.info"):
        remove(executor / "executor.info", "it is damaged")
    for number in (executor / "executor_generated_for_command_task", *executor.glob("runs/*/pids/forked.pid")):
        if not content(number).isdigit():
            remove(number, "it is damaged")
    for run in folders(executor / "runs"):
        for task in folders(run / "tasks"):
            repair_task(task)
    sandbox = sandboxes / "runs" / latest.resolve().name
    if (latest / "pids/forked.pid").exists() and not has_ended(executor) and not os.path.lexists(sandbox):
        sandbox.mkdir(parents=True)
        log(f"created {sandbox}: the agent needs it to recover the run")


def repair_task(task: Path) -> None:
    """Remove a damaged description, and keep the status updates before the first damaged one."""
    if not is_whole(task / "task.info"):
        remove(task / "task.info", "it is damaged")
    updates = content(task / "task.updates")
    if (length := whole_part(updates, has_uuid)) < len(updates):
        rewrite(task / "task.updates", updates[:length], f"its last {len(updates) - length} bytes were damaged")


def has_ended(executor: Path) -> bool:
    """Return whether the agent will only delete the folders of this executor."""
    latest = executor / "runs/latest"
    return not latest.exists() or (latest / "executor.sentinel").exists()


def postpone_overdue(executor: Path, delay: float) -> None:
    """Make an ended executor's folders due soon. The agent never deletes those that are overdue at its start."""
    oldest = time.time() - max(delay - START_SECONDS, 0)
    for folder in (executor, *folders(executor / "runs")):
        if folder.exists() and folder.stat().st_mtime < oldest:
            os.utime(folder, (oldest, oldest))
            log(f"changed the time of {folder}, so that the agent deletes it soon")


def seconds(duration: str) -> float:
    """Return a duration of Mesos, such as `2days`, in seconds."""
    match = re.fullmatch(rf"([0-9]*\.?[0-9]+)({'|'.join(UNITS)})", duration)
    if match is None:
        sys.exit(f"repair-agent-state: mesos-agent.flags.gc_delay is {duration!r}. Write a duration such as 2days")
    return float(match[1]) * UNITS[match[2]]


def repair(work: Path, environment: Mapping[str, str]) -> None:
    """Repair the state that the agent reads at its start."""
    delay = seconds(environment.get("MESOS_GC_DELAY", "1weeks"))
    repair_reservations(work)
    latest = work / "meta/slaves/latest"
    if not latest.exists():
        remove(latest, "its folder is missing. The agent gets a new id")
        return
    agent = latest.with_name(latest.resolve().name)
    repair_identity(agent, environment)
    renew_provider_registry(agent)
    for framework in folders(agent / "frameworks"):
        repair_framework(framework)
        for executor in folders(framework / "executors"):
            sandboxes = work / executor.relative_to(work / "meta")
            repair_executor(executor, sandboxes)
            if has_ended(executor):
                postpone_overdue(executor, delay)
                postpone_overdue(sandboxes, delay)


def main() -> None:
    """Repair the folder that is the only argument."""
    if len(sys.argv) != 2:
        sys.exit("usage: repair-agent-state WORK_DIR")
    try:
        repair(Path(sys.argv[1]), os.environ)
    except OSError as error:
        sys.exit(f"repair-agent-state: cannot repair {sys.argv[1]}: {error}. Check its disk with `df` and `dmesg`")


if __name__ == "__main__":
    main()
