"""No member of a workspace is built without the siblings that it needs."""

import pytest
from samples import source_folders

from utopia.init.dockerfiles import languages
from utopia.init.dockerfiles.project import Project, UnclearError

API = '{"scripts": {"start": "node a.js"}, "dependencies": {"shared": "*"}}'
NODE = {"apps/api/package.json": API, "libs/shared/package.json": '{"name": "shared"}'}
NPM = NODE | {"package.json": '{"workspaces": ["apps/*", "libs/*"]}'}
PYTHON = {
    "pyproject.toml": "[tool.uv.workspace]\nmembers = ['apps/*', 'libs/*']",
    "apps/api/pyproject.toml": "[project]\nname = 'api'\ndependencies = ['Shared>=1']",
    "libs/shared/pyproject.toml": "[project]\nname = 'shared'",
}
WORKSPACES = {  # files, and the value of --command that the advice has
    "npm": (NPM, "'npm --prefix apps/api start'"),
    "Yarn": (
        NODE | {"package.json": '{"workspaces": {"packages": ["./apps/**", "libs/shared/"]}}', "yarn.lock": ""},
        "'yarn --cwd apps/api start'",
    ),
    "pnpm": (
        NODE | {"package.json": "{}", "pnpm-workspace.yaml": "packages: ['*/*']", "pnpm-lock.yaml": ""},
        "'pnpm --dir apps/api start'",
    ),
    "uv": (PYTHON, "TEXT"),
    "Go": (
        {
            "go.work": "use (\n\t./apps/api\n\t./libs/shared\n)",
            "apps/api/go.mod": "module api",
            "apps/api/a.go": 'package main\nimport "shared/money"\nfunc main() {}',
            "libs/shared/go.mod": "module shared",
        },
        "TEXT",
    ),
}


def draft(root, files, folder=".", command=""):
    return languages.draft(Project(source_folders.write(root, files) / folder, command))


@pytest.mark.parametrize("name", WORKSPACES)
def test_a_member_is_sent_to_the_root(name, tmp_path):
    files, command = WORKSPACES[name]
    with pytest.raises(UnclearError) as raised:
        draft(tmp_path, files, "apps/api")
    assert "workspace in ../.., and needs shared" in raised.value.cause
    assert raised.value.next_steps[0].endswith(f"cd ../.. && utopia init --command {command}")


@pytest.mark.parametrize("name", ["npm", "Yarn", "pnpm", "uv"])
def test_the_root_names_its_members(name, tmp_path):
    files, command = WORKSPACES[name]
    with pytest.raises(UnclearError) as raised:
        draft(tmp_path, files)
    assert "a workspace of apps/api, libs/shared" in raised.value.cause
    assert raised.value.next_steps[0] == f"utopia init --command {command}"


def test_uv_installs_the_member_that_the_command_starts(tmp_path):
    assert " --all-packages" in draft(tmp_path, PYTHON, command="api").dockerfile


def test_a_build_that_does_not_run_is_named(tmp_path):
    made = draft(tmp_path, NPM | {"libs/shared/package.json": '{"scripts": {"build": "tsc"}}'}, command="npm start")
    assert "the script `build` of libs/shared" in made.notes[0]


@pytest.mark.parametrize(
    ("root", "is_member"),
    [
        ('{"workspaces": ["apps/*"]}', True),
        ('{"workspaces": ["*/*", "!apps/api"]}', False),
        ('{"workspaces": ["libs/*", 1, "", "/", "a**", "."]}', False),
        ("{", False),
    ],
)
def test_a_folder_without_siblings_builds_alone(root, is_member, tmp_path):
    assert (
        "member of the workspace" in str(draft(tmp_path, NODE | {"package.json": root}, "apps/api").notes)
    ) == is_member
