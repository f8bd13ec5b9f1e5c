"""The callers of the smoke test leave a slow host time for its own work."""

from types import SimpleNamespace
from unittest.mock import Mock

from bootstrap.smoke import edge


def test_the_pause_follows_the_time_of_the_last_answer(monkeypatch):
    monkeypatch.setattr(edge, "time", SimpleNamespace(monotonic=iter([0, 0.05, 0, 7, 0, 0.001]).__next__))
    callers = edge.SteadyCallers(Mock(**{"call.return_value.status": 200}), "hello.test", callers=1)
    wait = callers._over.wait = Mock(side_effect=[False, False, False, True])
    with callers:
        pass
    assert [call.args[0] for call in wait.call_args_list] == [0.02, 0.5, 1.0, 0.02]
    assert (callers.answers, callers.failures) == (3, {})
