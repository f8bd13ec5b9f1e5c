"""`data` has the path that the image uses, and not a default in the code that the image replaces."""

import pytest
from samples import source_folders

from utopia.init import source

MANIFESTS = {
    "main.go": {"go.mod": "module notes\nrequire modernc.org/sqlite v1.30.0\n"},
    "app.py": {"requirements.txt": "flask"},
    "app.js": {"package.json": '{"dependencies": {"better-sqlite3": "11"}}'},
}
FLAG = 'db := flag.String("db", "data/notes.db", "the database file")\nsql.Open("sqlite", *db)'
UPLOAD = "import flask\nflask.request.files\n"
NOTES = 'path = os.getenv("NOTES", "data/notes.json")\nopen(path, "w")'
FOLDER = 'dir := flag.String("store", "./data", "")\nos.WriteFile(filepath.Join(*dir, name), text, 0o600)'


def needs(folder, file, code, instructions):
    files = {file: code} | MANIFESTS[file]
    if code == FOLDER:
        files["go.mod"] = "module notes\n"
    source_folders.write(folder, files | {"Dockerfile": f"FROM base\nWORKDIR /app\nCOPY . .\n{instructions}\n"})
    return source.needs(folder, {"name": "cart", "team": "shop", "port": 8080})


@pytest.mark.parametrize(
    ("file", "code", "instructions"),
    [
        ("main.go", FLAG, 'CMD ["./notes", "-db", "/srv/state/notes.db"]'),
        ("main.go", FLAG, 'ENTRYPOINT ["./notes"]\nCMD ["--db=file:/srv/state/other.db?_fk=1"]'),
        ("main.go", FLAG, "ENV STATE=/srv/state\nCMD ./notes -v -db $STATE/notes"),
        ("main.go", 'fs.StringVar(&path, "file", "notes.db", "")', "CMD ./notes -file /srv/state/notes.db"),
        ("main.go", 'const usual = "data/notes.db"\nflag.String("db", usual, "")', "CMD ./notes -db /srv/state/a.db"),
        ("main.go", 'flag.String("db", "", "")', "CMD ./notes -db /srv/state/a.db"),
        ("main.go", 'flag.String("db", getenv("DB_PATH", "data/a.db"), "")', "CMD ./notes -db /srv/state/a.db"),
        ("main.go", 'getenv("STORE", "data/a.db")', "ENV STORE=/srv/state/a.db\nCMD ./notes"),
        ("app.py", 'import sqlite3\np.add_argument("-s", default="data/a.db")', "CMD python app.py -s /srv/state/a.db"),
        ("app.js", 'cli.option("-s, --store <file>", "", "data/a.db")', "CMD node app.js --store /srv/state/a.db"),
        ("app.py", UPLOAD + 'UPLOAD_DIR = os.getenv("UPLOAD_DIR", "uploads")', "ENV UPLOAD_DIR=/srv/state"),
        ("app.py", UPLOAD + 'upload_dir = os.getenv("INBOX", "./files")', "ENV INBOX=/srv/state"),
        ("app.py", NOTES, "ENV NOTES=/srv/state/notes.json\nCMD python app.py"),
        ("main.go", FOLDER, "CMD ./notes -store /srv/state"),
    ],
)
def test_the_image_wins(tmp_path, file, code, instructions):
    found = needs(tmp_path, file, code, instructions)
    assert (found.settings["data"], found.changes) == ("/srv/state", ())
    assert not [note for note in found.notes if "DELETES" in note]


@pytest.mark.parametrize("command", ["./notes", "./notes -seed /srv/seed/first.db", "./notes -db $UNKNOWN"])
def test_a_default_that_the_image_leaves_stays(tmp_path, command):
    assert needs(tmp_path, "main.go", FLAG, f"CMD {command}").settings["data"] == "/app/data"


def test_another_option_in_the_same_line_replaces_nothing(tmp_path):
    code = 'cli.option("--port <n>", "", "80").option("--store <file>", "", "data/a.db")'
    assert needs(tmp_path, "app.js", code, "CMD node app.js --port 8080").settings["data"] == "/app/data"


def test_a_second_database_stays(tmp_path):
    found = needs(tmp_path, "main.go", f'{FLAG}\nsql.Open("sqlite", "store/users.db")', "CMD ./notes -db /data/a.db")
    assert found.settings["data"] == ["/data", "/app/store"]


def test_a_command_that_puts_the_database_beside_the_code_is_a_danger(tmp_path):
    found = needs(tmp_path, "main.go", FLAG, "CMD ./notes -db notes.db")
    assert "data" not in found.settings
    assert [note for note in found.notes if "DELETES the SQLite database that the command names" in note]
