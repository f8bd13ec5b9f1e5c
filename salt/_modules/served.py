"""Run states with known checksums of the master's files.

Otherwise Salt requests each file's checksum several times, which is half the cost of a run without changes.
"""

import contextlib

import salt.config
import salt.fileclient
import salt.state
import salt.utils.state

_PREFIX = "salt://"


@contextlib.contextmanager
def highstate(sums, test, pillar=None):
    """Yield Salt's own state run, with the current pillar of the master.

    `sums`: path -> SHA-256 of all files that the master serves. `pillar`: more data for this run.
    """
    opts = salt.utils.state.get_sls_opts(__opts__, saltenv="base")
    opts["test"] = test
    # To learn that a function does not exist, Salt would load all of its modules: half the cost of a run. With this
    # option it reads only files with the module's name, so the site's states may not find theirs.
    opts["lazy_loader_strict_matching"] = not any(map(_is_of_site, sums))
    client = _KnowingClient(opts, sums)
    try:
        with (
            __salt__["shortcuts.taken"](sums),
            salt.state.HighState(opts, pillar, context=dict(__context__), file_client=client) as run,
        ):
            run.push_active()
            try:
                with _masking(run):
                    yield run
            finally:
                run.pop_active()
    finally:
        client.destroy()


def _is_of_site(path):
    return path.startswith("site/") or path.endswith("/role.yaml")


@contextlib.contextmanager
def _masking(run):
    """Keep the secrets of the operator's states out of the journal, the errors and the results."""
    pillar = run.opts["pillar"]
    if "site_secrets" not in pillar:
        yield
        return
    masks = __salt__["masks.forms"]([pillar["secrets"][name] for name in pillar["site_secrets"]])
    render, call, hidden = run.render_highstate, run.state.call_high, __salt__["masks.hidden"]

    def rendered(*args, **options):
        high, errors = render(*args, **options)
        return high, hidden(errors, masks)

    def called(high):
        found = call(high)
        if not isinstance(found, dict):
            return hidden(found, masks)
        # The result of an unknown function has no `__sls__`.
        for key in [key for key, state in found.items() if str(state.get("__sls__", "site.")).startswith("site.")]:
            state = found.pop(key)
            state["changes"] = dict.fromkeys(state["changes"], "hidden")  # they may have a secret's earlier value
            start, _, function = key.rpartition("_|-")
            unique = f"{hidden(start, masks)} {state.get('__run_num__')}_|-{function}"
            found[unique] = {field: hidden(value, masks) for field, value in state.items()}
        return found

    run.render_highstate, run.state.call_high = rendered, called
    with __salt__["masks.in_logs"](masks):
        yield


class _KnowingClient(salt.fileclient.RemoteClient):
    """A client that knows the checksums. It uses files of the node's cache if their checksum is right."""

    def __init__(self, opts, sums):
        super().__init__(opts)
        self._sums = sums

    def hash_file(self, path, saltenv="base"):
        if not path.startswith(_PREFIX):
            return super().hash_file(path, saltenv)
        known = self._sums.get(path.removeprefix(_PREFIX))
        return {"hsum": known, "hash_type": "sha256"} if known else ""  # the master does not serve the file

    def master_opts(self):
        """Return the master's options. A state run uses only those that `bootstrap` leaves at Salt's defaults."""
        return {**salt.config.DEFAULT_MASTER_OPTS, "file_roots": self.opts["file_roots"]}

    def file_list(self, saltenv="base", prefix=""):  # noqa: ARG002 - its base class's
        return sorted(path for path in self._sums if path.startswith(prefix))
