"""The platform's smallest image. A test module that imports `base_image` has it in the engine."""

import subprocess
import sys

import pytest

from bootstrap.base import engine, paths

BASE = "utopia/task:1"  # busybox


@pytest.fixture(scope="module", autouse=True)
def base_image(tmp_path_factory):
    engine.ensure(lambda _node, _text: None)
    if subprocess.run(["docker", "image", "inspect", BASE], capture_output=True, check=False).returncode:
        build = paths.CHECKOUT / "packaging" / "image" / "task" / "build.py"
        folder = tmp_path_factory.mktemp("image")
        subprocess.run([sys.executable, build, "--output", folder], check=True, capture_output=True)
        subprocess.run(["docker", "load", "--input", next(folder.glob("*.tar"))], check=True, capture_output=True)
