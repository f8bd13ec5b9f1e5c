"""A Compose project in a folder of its own."""

import json

import pytest

from utopia.init.compose.conversion import converting
from utopia.init.compose.conversion.images import Image
from utopia.init.compose.conversion.seen import Seen
from utopia.init.compose.project import Port
from utopia.init.compose.reading import loading

IMAGES = {"server": Image(name="server", is_known=True, ports=(Port(80),), entrypoint=("/start",), command=("serve",))}


@pytest.fixture
def load(tmp_path):
    def loaded(files, shell=None):
        for name, content in files.items():
            path = tmp_path / "project" / name
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_bytes(content if isinstance(content, bytes) else content.encode())
        return loading.load(tmp_path / "project", shell or {})

    return loaded


@pytest.fixture
def convert(load):
    def converted(case, prefix="", **more):
        document = {key: case[key] for key in ("services", "volumes", "secrets", "networks") if key in case}
        project = load({"compose.yaml": json.dumps(document), **case.get("files", {})})
        seen = {
            key: Seen(**each | {"ports": {int(port): kind for port, kind in each.get("ports", {}).items()}})
            for key, each in case.get("seen", {}).items()
        }
        return converting.convert(project, project.folder, "shop", IMAGES.get, prefix, seen=seen, **more)

    return converted
