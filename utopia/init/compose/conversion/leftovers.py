"""Report each key that no step has taken, and refuse those that open the container to its host."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import Any

from utopia.init.compose.conversion.draft import CHECK, LEFT_OUT, REFUSED, Draft
from utopia.init.compose.project import Json

_USUAL_RIGHTS = (  # Docker gives these to every container
    r"(?i)(CAP_)?(AUDIT_WRITE|CHOWN|DAC_OVERRIDE|FOWNER|FSETID|KILL|MKNOD|NET_BIND_SERVICE|NET_RAW|SET[FP]CAP|SET[GU]ID"
    r"|SYS_CHROOT)"
)
_SAME = {  # values that ask for what every container has here
    "cap_add": _USUAL_RIGHTS,
    "cgroup": "private",
    "init": "True",
    "ipc": "private|shareable",
    "network_mode": "bridge|default",
    "platform": "(linux/)?(amd64|x86_64)|linux",
    "restart": "always|unless-stopped",
    "runtime": "runc",
    "security_opt": "no-new-privileges([:=]true)?",
}
_REASONS = (  # the first pattern that matches a key applies
    (
        "privileged|cap_add|security_opt|use_api_socket|group_add|credential_spec",
        REFUSED,
        "no container gets more rights",
    ),
    (r"devices|device_cgroup_rules|gpus|deploy\..*\.devices", REFUSED, "a container gets no devices of its host"),
    ("network_mode|pid|ipc|uts|cgroup|userns_mode", REFUSED, "each container has its own network and processes"),
    ("runtime|platform|provider|models", REFUSED, "the hosts run ordinary containers for linux/amd64"),
    ("volumes_from", REFUSED, "applications cannot share `data`"),
    ("pre_start|post_start|pre_stop", REFUSED, "there are no hooks; use `release`, or the entry point"),
    (r"build\.(ssh|additional_contexts|privileged|entitlements)", REFUSED, "build the image yourself, and set `image`"),
    ("shm_size", CHECK, "shared memory has 64 MiB"),
    ("sysctls|ulimits|pids_limit", CHECK, "the limits and kernel settings of the hosts apply"),
    ("external_links", CHECK, "add these applications to `uses`"),
    (r"restart|deploy\.restart_policy", LEFT_OUT, "an instance always restarts, and a release command never"),
    (
        "labels|label_file|annotations|deploy.labels",
        LEFT_OUT,
        "they are for Docker's tools; host names go into `routes`",
    ),
    ("logging|attach", LEFT_OUT, "the platform collects the output: `utopia logs`"),
    ("tty|stdin_open", LEFT_OUT, "an instance has no terminal; `utopia exec` opens one"),
    ("read_only|tmpfs", LEFT_OUT, "the container's own disk is writable, and emptied at a restart"),
    ("cap_drop", LEFT_OUT, "the container has Docker's usual rights"),
    ("dns.*|domainname|mac_address", LEFT_OUT, "the platform sets up the network"),
    ("pull_.*", LEFT_OUT, "each deployment looks up the image"),
    ("develop", LEFT_OUT, "it is for development on your machine"),
    ("healthcheck.start_interval", LEFT_OUT, "until the first success, the platform chooses shorter pauses itself"),
    ("healthcheck|ports|expose", LEFT_OUT, "a command that runs once has no ports and no checks"),
    (
        r"cpu.*|mem.*|oom.*|blkio.*|storage_opt|deploy\.resources.*",
        LEFT_OUT,
        "the limits are `cpu`, `memory` and `disk`",
    ),
    (r"deploy\..*", LEFT_OUT, "use `instances`, `place` and `update`"),
    (".*", LEFT_OUT, "utopia.yaml has no such setting"),
)


def report(draft: Draft) -> None:
    """Add a note for each key that is left."""
    for key, value in _left(draft.service, "", draft.taken | {"profiles"}):
        entries = value if isinstance(value, list) else [value]
        if value and not (key in _SAME and all(re.fullmatch(_SAME[key], str(each)) for each in entries)):
            kind, reason = next(row[1:] for row in _REASONS if re.fullmatch(row[0], key))
            draft.note(kind, key, reason)


def _left(section: Json, prefix: str, taken: set[str]) -> Iterator[tuple[str, Any]]:
    for name, value in section.items():
        if (key := prefix + name) in taken:
            continue
        if any(each.startswith(f"{key}.") for each in taken):
            yield from _left(value, f"{key}.", taken)
        else:
            yield key, value
