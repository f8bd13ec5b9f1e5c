"""The pages of 0.2.0, by their old path."""

from services.console.api import pages
from services.console.errors import ConsoleError, Exit


def test_texts_are_escaped_and_a_page_has_one_heading():
    for body, part in (
        (pages.start("<x>", "https://u", "https://u/u.whl"), "pip install https://u/u.whl"),
        (pages.password_form("<x>", 10), 'minlength="10"'),
        (pages.first_steps("https://u", "<x>"), "utopia login https://u"),
    ):
        text = pages.page("<x>", body).text
        assert (part in text, "<x>" in text, text.count("<h1>")) == (True, False, 1)


def test_an_error():
    answer = pages.error(ConsoleError("too late", status=Exit.USAGE, http=410, next_steps=("ask",)))
    assert (answer.status, "<h1>too late</h1>" in answer.text, "ask" in answer.text) == (410, True, True)
