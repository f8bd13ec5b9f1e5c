"""`utopia` uses nothing that macOS or Windows lack, unless an `if` on `sys.platform` guards it."""

import ast
import fcntl
import io
import os
import re
import sys
from pathlib import Path

import pytest

import utopia
from utopia.cli import main
from utopia.client.screen.output import Screen
from utopia_lib.base import atomic
from utopia_lib.base.errors import Exit

# Before you add a name, check its "Availability" in Python's documentation.
EVERYWHERE = {
    "os": r"PathLike|O_(CREAT|EXCL|RDONLY|RDWR|WRONLY)|[RX]_OK|access|pathsep|walk"
    r"|close|devnull|dup2|environ|fdopen|fsencode|fsync|open|path|stat|strerror|urandom|utime",
    "signal": r"SIGINT|SIGTERM|SIG_IGN|signal",
    "socket": r"AF_INET6?|EAI_NONAME|IPPROTO_TCP|SHUT_WR|SOCK_STREAM|SOL_SOCKET|SO_LINGER|TCP_NODELAY"
    r"|create_(connection|server)|gaierror|getaddrinfo|socket",
    "time": r"gmtime|localtime|monotonic|sleep|strftime|time",
}
# Commands import them only on Unix.
OF_EXEC = ("base/streams.py", "exec_session.py", "job/streams.py", "database/streams.py")
UNIX = {"curses", "fcntl", "grp", "pty", "pwd", "readline", "resource", "select", "syslog", "termios", "tty"}


def is_unportable(node):
    match node:
        case ast.Import(names=names):
            return any(each.name in UNIX for each in names)
        case ast.ImportFrom(module=module):
            return module in UNIX or module in EVERYWHERE
        case ast.Attribute(value=ast.Name(id=module), attr=name) if module in EVERYWHERE:
            return not re.fullmatch(EVERYWHERE[module], name)
        case ast.Call(func=ast.Attribute(attr=name), keywords=keywords):
            given = {each.arg for each in keywords}
            is_text = name in ("read_text", "write_text") or (name in ("run", "Popen") and "text" in given)
            is_gnu = name == "strftime" and "%-" in ast.unparse(node)
            return is_gnu or (is_text and "encoding" not in given) or bool(given & {"preexec_fn", "pass_fds", "dir_fd"})
    return False


def unportable(node):
    if is_unportable(node):
        yield ast.unparse(node)
    if not (isinstance(node, ast.If) and "sys.platform" in ast.unparse(node.test)):
        for child in ast.iter_child_nodes(node):
            yield from unportable(child)


def test_the_package_is_portable():
    top = Path(utopia.__file__).parents[1]
    folders = ("utopia", "utopia_lib/base", "utopia_lib/console", "utopia_lib/model")
    files = [file for each in folders for file in (top / each).rglob("*.py") if not any(map(file.match, OF_EXEC))]
    files.append(top / "utopia_lib/http/blocking.py")
    assert [(file.name, code) for file in files for code in unportable(ast.parse(file.read_bytes()))] == []


def test_exec_refuses_windows_and_no_other_command_imports_its_modules(monkeypatch, capsys):
    files = [file for file in Path(utopia.__file__).parent.rglob("*.py") if not any(map(file.match, OF_EXEC))]
    imports = re.compile(r"^ *(from|import) utopia(\.client\.|_lib\.base\b).*\b(streams|exec_session)\b", re.MULTILINE)
    assert {file.name for file in files if imports.search(file.read_text())} == {"exec.py"}
    monkeypatch.setattr(sys, "platform", "win32")
    assert main(["exec"]) == Exit.USAGE
    assert "run it in WSL" in capsys.readouterr().err


@pytest.mark.parametrize("code", ["import pwd", "from os import fork", "os.fchmod", "signal.SIGHUP", "a.read_text()"])
def test_the_guard_finds_such_calls(code):
    assert list(unportable(ast.parse(code))) == [code]


def test_a_file_is_saved_with_the_calls_of_windows(tmp_path, monkeypatch):
    modes = []
    with monkeypatch.context() as patch:
        patch.setattr(sys, "platform", "win32")
        patch.delattr(os, "fchmod")
        patch.setattr(os, "fsync", lambda file: modes.append(fcntl.fcntl(file, fcntl.F_GETFL) & os.O_ACCMODE))
        atomic.write(tmp_path / "logins", "new")
    assert (modes, (tmp_path / "logins").read_text()) == ([os.O_RDWR], "new")


def test_a_character_that_the_terminal_lacks_is_escaped(monkeypatch):
    output = io.TextIOWrapper(io.BytesIO(), encoding="ascii")
    monkeypatch.setattr(sys, "stdout", output)
    Screen().line("Zoë")
    assert output.buffer.getvalue() == b"Zo\\xeb\n"
