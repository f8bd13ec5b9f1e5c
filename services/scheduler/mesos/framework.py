"""Describe the scheduler to Mesos."""

from __future__ import annotations

from collections.abc import Collection
from typing import Any

from services.scheduler.mesos.client import MesosClient
from services.scheduler.mesos.detector import LeaderDetector, ListDetector, ZooKeeperDetector
from services.scheduler.settings import Settings, ZkAddress


def client(settings: Settings, framework_id: str | None, roles: Collection[str] = ()) -> MesosClient:
    """Return a client that has not subscribed yet."""
    return MesosClient(
        detector(settings),
        settings.mesos_authentication_principal,
        settings.mesos_authentication_secret_file,
        info(settings, framework_id, roles),
        heartbeat_failures=settings.mesos_heartbeat_failure_threshold,
    )


def detector(settings: Settings) -> LeaderDetector:
    """Return a detector for `settings.master`: a zk:// URL, or masters with commas between."""
    if settings.master.startswith("zk://"):
        address = ZkAddress.parse(settings.master)
        return ZooKeeperDetector(address.hosts, address.path, address.login, settings.zk_ca_file)
    return ListDetector(settings.master.split(","))


def info(settings: Settings, framework_id: str | None, roles: Collection[str] = ()) -> dict[str, Any]:
    """Return the FrameworkInfo. `roles` are those of all applications; the default role is added."""
    capabilities = ["PARTITION_AWARE", "TASK_KILLING_STATE", "MULTI_ROLE", "REGION_AWARE"]
    if "gpu_resources" in settings.enable_features:
        capabilities.append("GPU_RESOURCES")
    document: dict[str, Any] = {
        "user": settings.mesos_user,
        "name": settings.framework_name,
        "roles": sorted({settings.mesos_role, *roles}),
        "checkpoint": settings.checkpoint,
        "failover_timeout": float(settings.failover_timeout),
        "hostname": settings.hostname,
        "webui_url": settings.webui_url or f"{settings.own_url}/",
        "capabilities": [{"type": capability} for capability in capabilities],
    }
    if settings.mesos_authentication_principal is not None:
        document["principal"] = settings.mesos_authentication_principal
    if framework_id is not None:
        document["id"] = {"value": framework_id}
    return document
