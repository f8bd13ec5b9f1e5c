"""The application behind both proxies: nginx, which answers with two bytes."""

from __future__ import annotations

import subprocess
import sys
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import yaml
from beside_nomad.machines import on_host
from labs import lab
from loads.steady_load import marathon_of

from bootstrap.topology.model import Cluster

APP, HOST = "/bench/tiny", "tiny.localhost"
_LABEL = "bench-traefik=yes"
_FILES = "tar -ch /usr/sbin/nginx /etc/passwd /etc/group $(ldd /usr/sbin/nginx | grep -o '/[^ ]*') 2>/dev/null"
_DOCKERFILE = f"""FROM scratch
LABEL {_LABEL}
ADD nginx.tar /
WORKDIR /var/lib/nginx
COPY nginx.conf /
CMD ["/usr/sbin/nginx", "-e", "stderr", "-c", "/nginx.conf"]
"""
_NGINX = """daemon off; pid /nginx.pid; events {}
http { access_log off; keepalive_requests 1000000; server { listen 8080; return 200 ok; } }
"""
_SETTINGS = {"name": "tiny", "team": "bench", "port": 8080, "memory": 64, "health": "/", "instances": 1}


@contextmanager
def deployed(cluster: Cluster) -> Iterator[str]:
    """Deploy the admin node's nginx, and yield the address at which the edge calls it."""
    admin = lab.container(cluster.env, cluster.with_role("admin")[0].name)
    with tempfile.TemporaryDirectory() as folder:

        def utopia(*words: str) -> None:
            subprocess.run([sys.executable, "-m", "utopia.cli", *words, "-e", cluster.env], cwd=folder, check=True)

        Path(folder, "nginx.tar").write_bytes(on_host("docker", "exec", admin, "sh", "-ec", _FILES))
        Path(folder, "nginx.conf").write_text(_NGINX)
        Path(folder, "Dockerfile").write_text(_DOCKERFILE)
        Path(folder, "utopia.yaml").write_text(yaml.safe_dump(_SETTINGS | {"update": {"watch": 0}}))
        utopia("deploy", "--no-verdict")
        try:
            (task,) = marathon_of(cluster).get(f"/v2/apps{APP}/tasks")["tasks"]
            address = next(node.address for node in cluster.nodes if task["host"] in (node.name, str(node.address)))
            yield f"{address}:{task['ports'][0]}"
        finally:
            utopia("remove", "--yes")
            on_host("sh", "-ec", f"docker images -q --filter label={_LABEL} | sort -u | xargs -r docker rmi -f")
