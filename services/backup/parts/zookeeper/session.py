"""Connect to ZooKeeper as its superuser, and read what belongs in a backup."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

from kazoo.exceptions import KazooException, NoAuthError
from kazoo.handlers.threading import KazooTimeoutError

from services.backup.parts.zookeeper import reading
from services.backup.settings import Settings, ZooKeeper
from utopia_lib.backups.errors import PartError
from utopia_lib.backups.nodes import Nodes
from utopia_lib.service import logins
from utopia_lib.service.zookeeper import client

WRITERS = "/utopia-backup"  # the election of two backup services
# These describe running machines: the elected master, that members have formed a log index, the ensemble itself.
# A restored /elasticsearch/formed would keep new members from forming one.
OF_MACHINES = frozenset({"/mesos", "/elasticsearch", "/elasticsearch-formed", "/zookeeper", WRITERS})
CONNECT_SECONDS = 30.0


def section(settings: Settings) -> ZooKeeper:
    """Return the settings of the ensemble."""
    if settings.zookeeper is None:
        raise PartError("this environment has no ZooKeeper", "give a node the role zookeeper")
    return settings.zookeeper


@contextmanager
def opened(ensemble: ZooKeeper) -> Iterator[Any]:
    """Yield kazoo's client. Its errors become PartError."""
    user, *passwords = logins.load_own(ensemble.login_file, "zookeeper.login_file")
    servers = ",".join(ensemble.servers)
    session = client.create(servers, ensemble.ca_file, auth_data=[("digest", f"{user}:{each}") for each in passwords])
    try:
        session.start(CONNECT_SECONDS)
        yield session
    except NoAuthError:
        raise PartError(f"ZooKeeper does not accept the password of {user}", "bootstrap cluster") from None
    except (KazooException, KazooTimeoutError, reading.RestlessError) as error:
        reason = str(error) or type(error).__name__
        raise PartError(f"ZooKeeper at {servers}: {reason}", "bootstrap status") from None
    finally:
        session.stop()
        session.close()


def read(session: Any) -> Nodes:
    """Return all trees that a backup covers, as they were at one moment."""
    return reading.read(session, OF_MACHINES)
