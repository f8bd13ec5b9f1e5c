"""A file that only a user's request writes is kept or named."""

import pytest
from samples import source_folders

from utopia.init.dockerfiles.project import Project
from utopia.init.frameworks import needs

LISTS = {"py": {"requirements.txt": "flask"}, "js": {"package.json": "{}"}, "go": {"go.mod": "module a"}}


@pytest.fixture
def found(tmp_path):
    def read(kind, text):
        source_folders.write(tmp_path, {f"main.{kind}": text, **LISTS[kind]})
        dockerfile = f"FROM a\nWORKDIR /app\nCOPY . .\nCMD run main.{kind}\n"
        return needs.of(Project(tmp_path), dockerfile, {"data": "/app/kept", "config": {"PLACE": "/app/kept/a"}})

    return read


@pytest.mark.parametrize(
    ("kind", "text"),
    [
        ("py", "with open(os.path.join(folder(), name), 'wb') as file: pass"),
        ("py", "(PAGES / name).write_text(body)"),
        ("py", "with path.open('a') as file: pass"),
        ("py", "import django\nopen(name, 'w')"),
        ("py", "shelve.open('votes')"),
        ("py", "votes.to_csv(target)"),
        ("py", "json.dump(votes, open(target, 'w'))"),
        ("js", "await fs.writeFile(this.file, text)"),
        ("js", "request.pipe(fs.createWriteStream(target))"),
        ("go", "file, err := os.Create(name)"),
        ("go", "os.OpenFile(name, os.O_APPEND|os.O_WRONLY, 0600)"),
        ("go", 'tmp := name + ".tmp"\nos.WriteFile(tmp, kept, 0600)\nos.Rename(tmp, name)'),
    ],
)
def test_an_unknown_path_is_named(kind, text, found):
    assert f"writes files at main.{kind}:{len(text.splitlines())};" in str(found(kind, text).notes)


@pytest.mark.parametrize(
    ("kind", "text"),
    [
        ("py", "open(name, 'rb')"),
        ("py", "FOLDER = 'kept'\npath = os.path.join(FOLDER, name)\nopen(path, 'wb')"),
        ("py", "open('app.log', 'a')"),
        ("js", "fs.writeFileSync(process.env.PLACE, text)"),
        ("go", "os.Create(filepath.Join(os.TempDir(), name))"),
        ("go", "writeJSON(w, rows)"),
    ],
)
def test_a_kept_or_temporary_file_is_not_named(kind, text, found):
    assert "DELETES" not in str(found(kind, text).notes)


@pytest.mark.parametrize(
    ("kind", "text"),
    [
        ("py", "FILE = Path('notes.json')\nFILE.write_text(text)"),
        ("py", "FILE = Path(__file__).parent / 'notes.json'\nwith FILE.open('w') as file: pass"),
        ("py", "FILE = BASE_DIR / 'notes.json'\nopen(FILE, 'w')"),
        ("go", 'const file = "notes.json"\nf, err := os.Create(file)'),
    ],
)
def test_a_fixed_file_is_kept(kind, text, found):
    result = found(kind, text)
    assert "ln -s /app/lasting/notes.json /app/notes.json" in str(result.changes)
    assert "DELETES" not in str(result.notes)
