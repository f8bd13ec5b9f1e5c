"""A script that creates tables gets the address of its database."""

import json
import shlex

import pytest
from samples import source_folders

from utopia.init.dockerfiles.project import Project
from utopia.init.frameworks import needs

NODE = {
    "package.json": json.dumps({"dependencies": {"pg": "8"}, "scripts": {"seed": "node seed.js"}}),
    "app.js": "new Pool({connectionString: process.env.DB_URL})",
}
PYTHON = {"requirements.txt": "psycopg", "app.py": "psycopg.connect(os.environ['DB_URL'])"}
NPM = 'npm run --silent seed -- "$DB_URL"'


def words(folder, file, text):
    source_folders.write(folder, (PYTHON if file.endswith("py") else NODE) | {file: f"{text}\nq('CREATE TABLE a')"})
    return shlex.split(needs.of(Project(folder), "FROM a", {}).afterwards[0][0].removeprefix("utopia job run -- "))


@pytest.mark.parametrize(
    ("file", "text", "command"),
    [
        ("seed.js", "const databaseUrl = process.argv[2]", NPM),
        ("seed.js", "new Client({connectionString: argv.at(2)})", NPM),
        ("seed.js", "const args = process.argv.slice(2)\nnew Client({connectionString: args[0]})", NPM),
        ("fill.js", "const [, , target] = process.argv\nnew Client(target)", 'node fill.js "$DB_URL"'),
        ("fill.ts", "const url = process.argv[2]", 'npx --silent tsx fill.ts "$DB_URL"'),
        ("fill.py", "psycopg.connect(sys.argv[1])", 'python3 fill.py "$DB_URL"'),
        ("fill.py", "parser.add_argument('dsn')", 'python3 fill.py "$DB_URL"'),
    ],
)
def test_only_the_containers_shell_fills_in_the_url(file, text, command, tmp_path):
    assert words(tmp_path, file, text) == ["sh", "-c", command]


@pytest.mark.parametrize("text", ["", "const rows = process.argv[2]", "if (import.meta.url === process.argv[1]) go()"])
def test_another_argument_gets_no_url(text, tmp_path):
    assert words(tmp_path, "seed.js", text) == ["npm", "run", "seed"]
