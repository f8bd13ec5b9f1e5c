"""How fast layers are pushed and pulled through utopia-registry, against docker-registry alone: `bench_registry.py`.

Both use TLS, and curl is the client of both. The rounds take turns, so other programs slow both down.
"""

from __future__ import annotations

import os
import subprocess
import sys
import tempfile
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent.parent))
sys.path.insert(0, str(Path(__file__).resolve().parent.parent / "services" / "registry"))
from harness.free_ports import free_port
from real_servers.small_zookeeper import ZooKeeper
from registry_lab import AGENT, HOST, STORAGE_CONFIG, Registry, digest

MIB, ROUNDS, AT_ONCE = 256, 5, 4


def main() -> int:
    """Print the best of all rounds, in MiB/s."""
    with tempfile.TemporaryDirectory() as scratch:
        folder = Path(scratch)
        (folder / "zookeeper").mkdir()
        (folder / "registry").mkdir()
        zookeeper = ZooKeeper(folder / "zookeeper")
        registry = Registry(folder / "registry", zookeeper.address, "/utopia", {})
        layer = folder / "layer"
        layer.write_bytes(os.urandom(MIB << 20))
        try:
            zookeeper.start()
            registry.start()
            alone = start_alone(registry)
            token = registry.token("ann", "shop")
            compare(layer, {"alone": alone, "front": registry.port}, token)
        finally:
            registry.stop()
            zookeeper.stop()
    return 0


def start_alone(registry: Registry) -> int:
    """Start a docker-registry with TLS and the same images. Return its port."""
    port, certificate = free_port(), str(registry.folder / "tls.pem")
    environment = {
        "REGISTRY_HTTP_ADDR": f"{HOST}:{port}",
        "REGISTRY_HTTP_TLS_CERTIFICATE": certificate,
        "REGISTRY_HTTP_TLS_KEY": certificate,
        "REGISTRY_STORAGE_FILESYSTEM_ROOTDIRECTORY": str(registry.folder),
    }
    registry.run("alone", ["docker-registry", "serve", str(STORAGE_CONFIG)], port, environment)
    return port


def compare(layer: Path, ports: dict[str, int], token: str) -> None:
    """Print push, pull, and several pulls at once, for each port."""
    name = digest(layer.read_bytes())
    login = ["--user", f"ann:{token}"]

    def push(port: int) -> float:
        place = curl(port, "/v2/shop/cart/blobs/uploads/", "%header{location}", *login, "--request", "POST")
        return float(curl(port, f"{place}&digest={name}", "%{speed_upload}", *login, "--upload-file", str(layer)))

    def pull(port: int) -> float:
        return float(curl(port, f"/v2/shop/cart/blobs/{name}", "%{speed_download}", "--user", ":".join(AGENT)))

    def pulls(port: int) -> float:
        with ThreadPoolExecutor(AT_ONCE) as pool:
            return sum(pool.map(pull, [port] * AT_ONCE))

    measures: dict[str, Callable[[int], float]] = {"push": push, "pull": pull, f"{AT_ONCE} pulls": pulls}
    for what, measure in measures.items():
        best = dict.fromkeys(ports, 0.0)
        for _ in range(ROUNDS):
            for program, port in ports.items():
                best[program] = max(best[program], measure(port) / (1 << 20))
        ratio = best["front"] / best["alone"]
        print(f"{what:8} alone {best['alone']:5.0f} MiB/s   front {best['front']:5.0f} MiB/s   ratio {ratio:.2f}")


def curl(port: int, path: str, output: str, *options: str) -> str:
    """Send a request and return a fact about it. A failed one ends the program."""
    command = ["curl", "--silent", "--show-error", "--fail", "--insecure", "--output", "/dev/null"]
    done = subprocess.run(
        [*command, "--write-out", output, *options, f"https://{HOST}:{port}{path}"],
        capture_output=True,
        text=True,
        check=True,
    )
    return done.stdout


if __name__ == "__main__":
    sys.exit(main())
