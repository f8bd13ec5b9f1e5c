"""Daemons that run on nodes; each folder is a program of its own."""

from services.common.old_paths import OldPaths

MOVED = {  # the module paths of 0.1.0, each with that of today
    "services.router.haproxy.atomic": "utopia.atomic",
    "services.scheduler.deployments.upgrade": "services.common.upgrade",
    "services.scheduler.instances.pace": "services.scheduler.pace",
    **{
        f"services.scheduler.instances.{name}": f"services.scheduler.launching.{name}"
        for name in ("reconcile", "statuses", "supervisor")
    },
    **{
        f"services.scheduler.storage.{name}": f"services.common.zookeeper.{name}" for name in ("connection", "election")
    },
}
OldPaths(MOVED).install()
