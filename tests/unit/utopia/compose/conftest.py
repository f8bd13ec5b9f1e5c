"""A Compose project in a folder of its own."""

import pytest

from utopia.compose.reading import loading


@pytest.fixture
def load(tmp_path):
    def loaded(files, shell=None):
        for name, content in files.items():
            path = tmp_path / "project" / name
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_bytes(content if isinstance(content, bytes) else content.encode())
        return loading.load(tmp_path / "project", shell or {})

    return loaded
