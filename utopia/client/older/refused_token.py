"""Keep the released function that knew a refused token by the console's words."""

from __future__ import annotations

from utopia.base.errors import UtopiaError
from utopia.client.console.environments import NOT_LOGGED_IN, Environment, refused_token


def explained(error: UtopiaError, environment: Environment) -> UtopiaError:
    """Return the console's error, with advice for CI if it refused UTOPIA_TOKEN."""
    return refused_token(error, environment) if error.what == NOT_LOGGED_IN else error
