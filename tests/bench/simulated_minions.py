"""Simulate many minions in one process, for bench_nodes.py. Runs in Salt's own Python.

Each line of standard input names a folder with the files that phase `salt` has copied to a node. That node's minion
then logs in with Salt's own client, has two connections, and requests the pillar data and files of each job.
It runs no state: it returns one success for each state that the real templates give for its kind of node.
"""

import asyncio
import functools
import json
import os
import sys
import tempfile
import traceback
from pathlib import Path

import salt.channel.client
import salt.config
import salt.payload
import yaml
import zmq.asyncio
from cryptography.hazmat.primitives import serialization

sys.path.insert(0, str(Path(__file__).resolve().parent.parent / "states"))
import render

STATES = Path("/srv/utopia/salt")
LOGINS_AT_ONCE = 32  # as many as `bootstrap` starts over SSH


class Kinds:
    """The states and files of a job, rendered once for each kind of node."""

    def __init__(self, root):
        self._tree = functools.cache(lambda: render.Tree(str(STATES), root))
        self._known = {}

    def of(self, pillar, components):
        """Return the states of these components, and the files of the master that they need."""
        kind = str((pillar["components"], components))
        if kind not in self._known:
            self._tree().render("any", {"pillar": pillar, "top": False})
            chunks, errors = self._tree()._compile({"base": components})
            assert not errors, errors
            names = {*components, *(chunk["__sls__"].replace(".", "/") for chunk in chunks)}
            files = {name + end for name in names for end in (".sls", "/init.sls")}
            files |= {chunk.get("source", "").removeprefix("salt://") for chunk in chunks}
            self._known[kind] = chunks, files | {"peers.json"}
        return self._known[kind]


class Minion:
    """One new minion."""

    def __init__(self, folder, defaults, kinds):
        self.opts = dict(defaults)
        for name in ("minion", "minion.d/utopia.conf"):
            self.opts |= yaml.load((folder / "etc/salt" / name).read_text(), yaml.CSafeLoader)
        address = self.opts["master"]
        self.opts |= {"master_ip": address, "master_uri": f"tcp://{address}:4506"}
        self.opts["pki_dir"] = f"{folder}/etc/salt/pki/minion"
        self.opts["auth_timeout"] = 120  # a real minion tries again until the master has started
        self.channel = salt.channel.client.AsyncReqChannel.factory(self.opts)
        self.channel.auth.gen_token = functools.cache(self.channel.auth.gen_token)  # the master still checks each
        self.modules, self.cached = json.loads((folder / "cache.json").read_text())
        self.kinds, self.applied, self.jobs = kinds, set(), set()
        self.turn = asyncio.Lock()

    async def serve(self, context, logins, decoded):
        """Log in, and answer jobs. `decoded`: the jobs that another minion has already decrypted."""
        async with logins:
            # `bootstrap` takes a minion for dead unless it is connected from its own address.
            own = (await self._pillar({}))["node"]["address"]
            jobs = context.socket(zmq.SUB)
            jobs.subscribe(b"")
            jobs.connect(f"tcp://{own}:0;{self.opts['master']}:4505")
        while message := await jobs.recv():
            if message[-200:] not in decoded:
                decoded[message[-200:]] = self.channel.auth.crypticle.loads(salt.payload.loads(message)["load"])
            if self.opts["id"] in (job := decoded[message[-200:]])["tgt"]:
                start(self._answer(job))

    async def _answer(self, job):
        self.jobs.add(job["jid"])
        if isinstance(job["fun"], list):
            values = {name: await self._result(name, *args) for name, args in zip(job["fun"], job["arg"], strict=True)}
            done = {"success": dict.fromkeys(values, True), "retcode": dict.fromkeys(values, 0), "return": values}
        else:
            done = {"success": True, "retcode": 0, "return": await self._result(job["fun"], *job["arg"])}
        await self.channel.send(done | {"cmd": "_return", "jid": job["jid"], "fun": job["fun"], "fun_args": job["arg"]})
        self.jobs.remove(job["jid"])

    async def _result(self, function, first=None, options=None):
        if function == "bootstrap.fingerprint":
            return {**dict.fromkeys(("loaded", "files"), self.opts["utopia_bootstrap_hash"]), "modules": self.modules}
        if function in ("waits.of", "saltutil.find_job"):
            return "waiting for the master" if first in self.jobs else ""
        if function == "states.apply":
            async with self.turn:
                return await self._states(first.split(","), options["sums"], options.get("pillar", {}))
        return {"states.unfinished": self.turn.locked(), "peers.update": ["/etc/hosts"], "test.ping": True}[function]

    async def _states(self, components, sums, more):
        chunks, files = self.kinds.of(await self._pillar(more), components)
        for path in files & sums.keys():
            if self.cached.get(path) != sums[path]:
                await self._fetch(path)
                self.cached[path] = sums[path]
        results = {}
        for chunk in chunks:
            key = "_|-".join(str(chunk[part]) for part in ("state", "__id__", "name", "fun"))
            changes = {} if key in self.applied else {"diff": "New file", "mode": "0644"}
            results[key] = {"result": True, "changes": changes, "comment": f"{chunk['name']} is right", "duration": 1.0}
            results[key] |= {part: chunk[part] for part in ("__id__", "__sls__", "name")}
        self.applied.update(results)
        return results

    async def _pillar(self, more):
        load = {"cmd": "_pillar", "ver": "2", "grains": {}, "saltenv": "base", "pillar_override": more}
        pillar = await self.channel.crypted_transfer_decode_dictentry(load, dictkey="pillar")
        assert pillar["node"]["name"] == self.opts["id"], pillar.get("_errors")
        return pillar

    async def _fetch(self, path):
        """Request pieces until one is empty, as Salt's file client does."""
        load = {"cmd": "_serve_file", "path": path, "saltenv": "base", "loc": 0}
        while piece := (await self.channel.send(dict(load), raw=True))[b"data"]:
            load["loc"] += len(piece)


_TASKS = set()


def start(work):
    """Run a coroutine in the background. Its failure ends the process, and so fails the benchmark."""

    def ended(task):
        _TASKS.remove(task)
        if not task.cancelled() and task.exception():
            traceback.print_exception(task.exception())
            os._exit(1)

    _TASKS.add(task := asyncio.create_task(work))
    task.add_done_callback(ended)


async def main(root):
    """Start a minion for each line."""
    defaults, kinds = salt.config.minion_config(None, minion_id="any"), Kinds(root)
    context, logins, decoded = zmq.asyncio.Context(), asyncio.Semaphore(LOGINS_AT_ONCE), {}
    context.set(zmq.MAX_SOCKETS, 10_000)
    while line := await asyncio.to_thread(sys.stdin.readline):
        start(Minion(Path(line.strip()), defaults, kinds).serve(context, logins, decoded))


if __name__ == "__main__":
    # The simulated minions share one key. Checking its primes for each of them would take minutes.
    serialization.load_pem_private_key = functools.cache(serialization.load_pem_private_key)
    with tempfile.TemporaryDirectory() as scratch:
        asyncio.run(main(scratch))
