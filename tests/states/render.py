"""Render the whole state tree as the Salt master and the minions would, offline and in one process.

Run with the Python of a Salt venv and the folder of the states. For each line on standard input
    {id: {"pillar": {...}, "top": whether to apply the top file, "sls": [extra sls, ...]}}
it prints the line
    {id: {"errors": [...], "chunks": [low chunk, ...], "files": {path on the node: text}, "extra": {sls: [chunk, ...]},
          "copied": {path on the node: its source, if that is no template}}}
Every call of a function that would ask the machine is answered with what the tests expect of a lab machine.
"""

import json
import logging
import sys
import tempfile
from pathlib import Path

import salt.config
import salt.state
import salt.utils.templates
import templates_once

CGROUP = "/docker/0123456789ab"
HEAP = "1536m"
MEASURED = "cpus:3;mem:6900;disk:80000;ports:[31000-31999]"
REQUISITES = ("require", "watch", "onchanges", "onfail", "listen", "prereq")


def main():
    templates_once.install()
    logging.disable(logging.INFO)  # Salt formats thousands of messages for its own handlers
    with tempfile.TemporaryDirectory() as root:
        tree = Tree(sys.argv[1], root)
        for line in sys.stdin:
            answer = {name: tree.render(name, minion) for name, minion in json.loads(line).items()}
            sys.stdout.write(f"{json.dumps(answer)}\n")
            sys.stdout.flush()


class Tree:
    """One compiler for all minions, because creating its loaders takes most of the time."""

    def __init__(self, salt_folder, root):
        opts = salt.config.minion_config(None)
        opts.update(
            id="render",
            file_client="local",
            root_dir=root,
            cachedir=f"{root}/cache",
            extension_modules=f"{root}/cache/extmods",
            file_roots={"base": [salt_folder]},
            pillar_roots={"base": []},
            module_dirs=[f"{salt_folder}/_modules"],
            states_dirs=[f"{salt_folder}/_states"],
            grains={"os": "Debian", "os_family": "Debian", "oscodename": "bookworm", "id": "render"},
            fileserver_backend=["roots"],
        )
        self.opts = opts
        self.root = root
        self.folder = salt_folder
        self.highstate = salt.state.HighState(opts, pillar_override={"components": []})
        self.state = self.highstate.state
        self.state.functions["machine.cgroup"] = lambda: CGROUP
        self.state.functions["hosts_file.others"] = list
        self.state.functions["uplink.first_docker_settings"] = dict
        self.state.functions["machine.time_servers"] = list
        if Path(salt_folder, "_modules").exists():
            docker = sys.modules[self.state.functions["docker_settings.merged"].__module__]
            docker.FILE = docker.CLAIMED = Path(root, "missing")
        self.state.functions["file.find"] = lambda *_, **__: []
        self.state.functions["machine.java_heap"] = lambda *_: HEAP
        self.state.functions["machine.task_resources"] = lambda ports, persisted: MEASURED

    def render(self, name, minion):
        """Render the states of minion `name` from the top file, and each of its extra sls files separately."""
        self._become(name, minion["pillar"])
        self.state.functions["pkg.version"] = lambda package: minion.get("installed", {}).get(package, "")
        self.state.functions["user.info"] = lambda user: minion.get("users", {}).get(user, {})
        self.state.functions["file.file_exists"] = lambda path: path in minion.get("has", ()) or Path(path).is_file()
        answer = {"errors": [], "chunks": [], "files": {}, "copied": {}, "extra": {}}
        if minion.get("top", True):
            top = self.highstate.get_top()
            answer["chunks"], found = self._compile(self.highstate.top_matches(top))
            answer["errors"] = self.highstate.verify_tops(top) + found
            answer["files"], answer["copied"] = self._files(answer["chunks"])
        for sls in minion.get("sls", []):
            answer["extra"][sls], found = self._compile({"base": [sls]})
            answer["errors"] += found
        return answer

    def _become(self, name, pillar):
        for loader in (self.state.functions, self.state.states, self.state.rend._dict):
            loader.pack["__pillar__"] = pillar
        self.state.opts["pillar"] = pillar
        self.state.opts["id"] = self.highstate.opts["id"] = name

    def _compile(self, matches):
        self.state.reset_run_num()
        self.highstate.building_highstate = {}
        high, errors = self.highstate.render_highstate(matches)
        errors = list(errors)
        if not errors:
            high, more = self.state.requisite_in(high)
            errors += more + self.state.verify_high(high)
        if errors:
            return [], errors
        compiled = self.state.compile_high_data(high)
        chunks, more = compiled if isinstance(compiled, tuple) else (compiled, [])
        chunks = [dict(chunk) for chunk in chunks]
        return chunks, list(more) + list(_unmet(chunks)) + list(self._unknown(chunks))

    def _unknown(self, chunks):
        for chunk in chunks:
            function = f"{chunk['state']}.{chunk['fun']}"
            if chunk["state"] != "pkg" and function not in self.state.states:
                yield f"{chunk['__id__']}: there is no state function {function}"

    def _files(self, chunks):
        files, copied = {}, {}
        for chunk in chunks:
            source = chunk.get("source", "")
            if chunk["state"] not in ("file", "program") or not source.startswith("salt://"):
                continue
            path = f"{self.folder}/{source.removeprefix('salt://')}"
            if chunk.get("template") != "jinja":
                files[chunk["name"]] = Path(path).read_text(encoding="utf-8", errors="replace")  # one is a zip file
                copied[chunk["name"]] = source
                continue
            done = salt.utils.templates.TEMPLATE_REGISTRY["jinja"](
                path,
                to_str=True,
                name=chunk["name"],
                source=source,
                saltenv="base",
                salt=self.state.functions,
                pillar=self.state.functions.pack["__pillar__"],
                grains=self.state.opts["grains"],
                opts=self.opts,
                context=chunk.get("context"),
                fileclient=self.highstate.client,  # without it, each import starts a new one: a third of the time
            )
            files[chunk["name"]] = done["data"] if done["result"] else f"NOT RENDERED: {done['data']}"
        return files, copied


def _unmet(chunks):
    """Yield requisites that name missing states. Salt itself reports them only when it runs the state."""
    known = {(chunk["state"], chunk[key]) for chunk in chunks for key in ("__id__", "name")}
    for chunk in chunks:
        for kind in REQUISITES:
            for wanted in chunk.get(kind, []):
                for state, name in wanted.items():
                    if (state, name) not in known and state != "sls":
                        yield f"{chunk['__id__']}: {kind} names {state}: {name}, which is not there"


if __name__ == "__main__":
    main()
