"""For how long a request of restic counts as failing."""

from services.backup.repository.restic import _Repetitions

FAILED = "Save(<data/{}>) returned error, retrying after 552ms: connection reset by peer"


def seconds(*lines, apart=61):
    repetitions = _Repetitions()
    return [repetitions.note(line, number * apart) for number, line in enumerate(lines)]


def test_each_request_has_its_own_time():
    assert seconds(*map(FAILED.format, "abcd")) == [0, 0, 0, 0]
    assert seconds(*map(FAILED.format, "abaca"), apart=40) == [0, 0, 80, 0, 160]


def test_a_success_or_a_long_silence_ends_the_failure():
    failed = FAILED.format("a")
    assert seconds(failed, "Save(<data/a>) operation successful after 1 retries", failed, apart=9) == [0, None, 0]
    assert seconds(failed, "another message", failed, apart=9) == [0, None, 18]
    assert seconds(failed, failed, apart=121) == [0, 0]
