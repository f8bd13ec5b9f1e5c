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
    client = _KnowingClient(opts, sums)
    try:
        with (
            __salt__["shortcuts.taken"](sums),
            salt.state.HighState(opts, pillar, context=dict(__context__), file_client=client) as run,
        ):
            run.push_active()
            try:
                yield run
            finally:
                run.pop_active()
    finally:
        client.destroy()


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
