"""Write a folder of states as the master serves it: with the programs of services/node."""

from pathlib import Path

from bootstrap.salt import files


def write(folder: Path, target: Path) -> Path:
    for name, (content, _) in files.states(folder).items():
        file = target / Path(name).relative_to(files.STATES)
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_bytes(content)
    return target
