"""/v2/info: return this scheduler, the leader and the settings, without secrets."""

from __future__ import annotations

from typing import Any

from aiohttp import web

from services.scheduler.api import answers
from services.scheduler.api.context import Context
from services.scheduler.settings import ZK_URL, Settings, ZkAddress
from services.scheduler.storage.documents import PACK_ABOVE

NAME = "utopia-scheduler"
COMPATIBLE = "1.11.24"  # the version of Marathon for clients that check it

# All of Marathon's names, and no others: some clients turn the document into objects.
_CONFIG = (
    "access_control_allow_origin",
    "checkpoint",
    "decline_offer_duration",
    "default_network_name",
    "env_vars_prefix",
    "failover_timeout",
    "framework_name",
    "hostname",
    "local_port_max",
    "local_port_min",
    "master",
    "max_instances_per_offer",
    "mesos_bridge_name",
    "mesos_heartbeat_failure_threshold",
    "mesos_role",
    "mesos_user",
    "min_revive_offers_interval",
    "reconciliation_interval",
    "task_launch_confirm_timeout",
    "task_launch_timeout",
    "webui_url",
)
_OTHERWISE = {
    "features": "enable_features",
    "leader_proxy_connection_timeout_ms": "leader_proxy_connection_timeout",
    "leader_proxy_read_timeout_ms": "leader_proxy_read_timeout",
}
_FIXED = {  # the behaviour, for which there is no setting
    "executor": "//cmd",
    "ha": True,
    "maintenance_mode": True,
    "new_group_enforce_role": "Off",
    "store_cache": True,
}
_WITHOUT_MEANING = (
    "launch_token",
    "launch_token_refresh_interval",
    "mesos_heartbeat_interval",
    "offer_matching_timeout",
    "on_elected_prepare_timeout",
    "reconciliation_initial_delay",
    "scale_apps_initial_delay",
    "scale_apps_interval",
    "task_lost_expunge_initial_delay",
    "task_lost_expunge_interval",
    "task_reservation_timeout",
)
_ZOOKEEPER = ("zk", "zk_connection_timeout", "zk_max_node_size", "zk_max_versions", "zk_session_timeout")


async def get(context: Context, _request: web.Request) -> web.StreamResponse:
    """Return the document in Marathon's format. Settings without a meaning here are null."""
    settings, core = context.settings, None if context.closed_gate else context.core
    master = core.mesos.master if core else None
    config = _FIXED | dict.fromkeys(_WITHOUT_MEANING) | {name: _shown(settings, name) for name in _CONFIG}
    config |= {name: _shown(settings, ours) for name, ours in _OTHERWISE.items()}
    config["mesos_leader_ui_url"] = settings.mesos_leader_ui_url or (f"http://{master}/" if master else None)
    zookeeper = {name: _shown(settings, name) for name in _ZOOKEEPER}
    zookeeper |= {
        "zk_compression": True,
        "zk_compression_threshold": PACK_ABOVE,
        "zk_timeout": settings.zk_session_timeout,
    }
    document = {
        "name": NAME,
        "version": COMPATIBLE,
        "buildref": "unknown",
        "elected": context.leadership.is_leader,
        "leader": context.leader,
        "frameworkId": core.framework_id if core else None,
        "marathon_config": config,
        "zookeeper_config": zookeeper,
        "http_config": {"http_port": settings.http_port, "https_port": 0},
    }
    return answers.document(document)


def _shown(settings: Settings, name: str) -> Any:
    """Return a setting without the login in its address."""
    value = getattr(settings, name)
    if isinstance(value, str) and ZK_URL.fullmatch(value):
        return str(ZkAddress.parse(value))
    return value
