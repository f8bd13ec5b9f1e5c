"""Driver qemu without a machine: the choice of KVM, the arguments, and what `destroy` ends and removes."""

from __future__ import annotations

import signal
import subprocess
import sys
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

import pytest

from bootstrap import drivers
from bootstrap.base.errors import MachinesError
from bootstrap.drivers import disk, qemu, qemu_machine
from bootstrap.drivers.machine_size import Size
from bootstrap.drivers.qemu_machine import VirtualMachine
from bootstrap.topology import config


@pytest.fixture
def machine(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> VirtualMachine:
    monkeypatch.setenv("UTOPIA_CACHE_DIR", str(tmp_path / "a,b"))
    folder = tmp_path / "a,b" / "qemu" / "local" / "admin-1"
    folder.mkdir(parents=True)
    (folder / "address").write_text("192.0.2.10/24\n")
    return VirtualMachine(folder)


@pytest.fixture
def process(machine: VirtualMachine, request: pytest.FixtureRequest) -> Iterator[subprocess.Popen[bytes]]:
    """A process with the machine's recorded id. Its arguments name this file of the machine."""
    words = [sys.executable, "-c", "print(flush=True); input()", str(machine.folder / request.param)]
    with subprocess.Popen(words, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as child:
        assert child.stdout
        child.stdout.readline()
        (machine.folder / "pid").write_text(f"{child.pid}\n")
        yield child
        child.kill()


@pytest.mark.parametrize(
    ("flags", "has_device", "why"),
    [
        ("fpu vmx sse2", True, ""),
        ("fpu svm", True, ""),
        ("fpu svm_lock hypervisor", True, "the processor offers no virtualisation"),
        ("fpu vmx", False, "there is no"),
    ],
)
def test_kvm_needs_the_processor_and_the_device(tmp_path: Path, flags: str, has_device: bool, why: str) -> None:
    (tmp_path / "cpuinfo").write_text(f"processor\t: 0\nflags\t\t: {flags}\n")
    if has_device:
        (tmp_path / "kvm").touch()
    assert qemu_machine.why_emulated(tmp_path / "kvm", tmp_path / "cpuinfo").partition(" /")[0] == why


@pytest.mark.parametrize(("kvm", "accelerator"), [(True, "kvm"), (False, "tcg")])
def test_arguments(machine: VirtualMachine, kvm: bool, accelerator: str) -> None:
    words = machine.arguments(Size(1792, 3), kvm=kvm)
    assert [words[words.index(option) + 1] for option in ("-accel", "-m", "-smp")] == [accelerator, "1792", "3"]
    assert [word for word in words if "a,b" in word] == [words[words.index("-pidfile") + 1]], "a comma ends a value"
    assert len(machine.tap) <= 15, "the longest name of an interface"


def test_the_machine_reads_all_that_it_is_given() -> None:
    script = (disk.SCRIPTS / "qemu.sh").read_text()
    assert [name for name in qemu_machine.GIVEN if f"$given/{name}/raw" not in script] == []


@pytest.mark.parametrize("process", ["pid"], indirect=True)
def test_destroy_ends_the_process_and_removes_the_files(
    machine: VirtualMachine, process: subprocess.Popen[bytes]
) -> None:
    assert qemu.destroy("local", "another") == ()
    assert machine.process() == process.pid
    assert qemu.destroy("local") == ("admin-1",)
    assert process.poll() == -signal.SIGKILL
    assert not machine.folder.parent.exists()
    assert qemu.destroy("local") == ()


@pytest.mark.parametrize("process", ["something-else"], indirect=True)
def test_another_process_with_the_recorded_id_is_left_alone(process: subprocess.Popen[bytes]) -> None:
    assert qemu.destroy("local") == ("admin-1",)
    assert process.poll() is None


@pytest.mark.usefixtures("machine")
def test_a_changed_address_is_refused() -> None:
    driver = drivers.get(replace(config.load("local"), driver="qemu"))
    with pytest.raises(MachinesError, match=r"has the address 192\.0\.2\.10, and the topology says 172\.30\.10\.10"):
        driver.create(lambda _node, _text: None)
