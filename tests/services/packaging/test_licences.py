"""The catalogue names the licences of everything in a file that we build. A mirror passes that list on."""

import email
import re
import tarfile
import zipfile

import pytest
import yaml

from bootstrap.artifacts import store
from bootstrap.base import paths

pytestmark = pytest.mark.services


def names(expression):
    return set(re.findall(r"[\w.-]+", expression.replace("Apache 2.0", "Apache-2.0"))) - {"AND", "OR"}


def licences(wheel):
    metadata = email.message_from_bytes(wheel.read(next(n for n in wheel.namelist() if n.endswith("info/METADATA"))))
    if expression := metadata["License-Expression"] or metadata["License"]:
        return names(expression)
    # This classifier does not say which of the two BSD licences it means.
    assert "License :: OSI Approved :: BSD License" in metadata.get_all("Classifier"), metadata["Name"]
    return {"BSD-2-Clause", "BSD-3-Clause"}


def test_the_wheels_have_the_listed_licences():
    artifact = store.ensure(["service-wheels"], print)["service-wheels"]
    with tarfile.open(artifact.path) as archive:
        wheels = (zipfile.ZipFile(archive.extractfile(each)) for each in archive if each.name.endswith(".whl"))
        assert {name for wheel in wheels for name in licences(wheel)} == names(artifact.licence)


def test_a_built_file_has_the_licences_of_its_inputs():
    rows = yaml.safe_load((paths.CHECKOUT / "pillar/artifacts.yaml").read_text())["artifacts"]
    builds = {name: each["build"] for name, row in rows.items() for each in row["sources"] if "build" in each}
    assert builds["services"]["from"]
    for name, build in builds.items():
        for source in build["from"]:
            assert names(rows[source]["licence"]) <= names(rows[name]["licence"]), name
