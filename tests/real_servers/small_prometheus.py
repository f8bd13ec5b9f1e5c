"""Run Debian's Prometheus on loopback, with a past that the caller describes, or with targets to read."""

from __future__ import annotations

import subprocess
import urllib.request
from collections.abc import Callable, Iterable, Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path

import yaml
from harness.free_ports import free_port
from harness.waiting import eventually

from bootstrap.base import engine

Samples = Iterable[tuple[int, float]]  # seconds since 1970, and the value
Curve = Callable[[int], float | None]  # a value for each time. None: the node did not answer
EVERY = 60  # s between two samples of the past


def gauge(curve: Curve, times: range) -> Samples:
    """Return the samples of a gauge."""
    return [(at, value) for at in times if (value := curve(at)) is not None]


def counter(per_second: Curve, times: range) -> Samples:
    """Yield the samples of a counter. After a gap it begins at 0, as after a restart."""
    total = 0.0
    for at in times:
        if (rate := per_second(at)) is None:
            total = 0.0
        else:
            total += rate * times.step
            yield at, total


def backend(node: str, proxy: str, times: range, requests: Curve, failed: Curve, seconds: Curve) -> dict[str, Samples]:
    """Return what HAProxy publishes about a backend. `requests` and `failed` are per second."""
    labels = f'node="{node}",proxy="{proxy}"'
    return {
        f"haproxy_backend_http_requests_total{{{labels}}}": counter(requests, times),
        f'haproxy_backend_http_responses_total{{{labels},code="5xx"}}': counter(failed, times),
        f"haproxy_backend_response_time_average_seconds{{{labels}}}": gauge(seconds, times),
    }


def containers(node: str, app: str, times: range, memory: Curve, cores: Curve) -> dict[str, Samples]:
    """Return what the exporter of an agent publishes about TEAM/NAME. `memory` is a share of the limit."""
    labels = f'node="{node}",app="/{app}"'
    return {
        f"utopia_app_memory_share{{{labels}}}": gauge(memory, times),
        f"utopia_app_cpu_seconds_total{{{labels}}}": counter(cores, times),
    }


@contextmanager
def prometheus(
    folder: Path, past: Mapping[str, Samples] | None = None, edge: Mapping[str, int] | None = None
) -> Iterator[str]:
    """Yield its URL. `past`: samples by series. `edge`: ports by job, which it reads each second as the node edge-1."""
    engine.install({"prometheus": "prometheus"}, lambda _node, _text: None, why="graphs are tested with Prometheus")
    data, config, log, address = folder / "data", folder / "config.yml", folder / "log", f"127.0.0.1:{free_port()}"
    if past:
        _store(past, folder / "past.txt", data)
    jobs = [
        {"job_name": job, "static_configs": [{"targets": [f"127.0.0.1:{port}"], "labels": {"node": "edge-1"}}]}
        for job, port in (edge or {}).items()
    ]
    config.write_text(yaml.safe_dump({"global": {"scrape_interval": "1s"}, "scrape_configs": jobs}))
    words = [f"--config.file={config}", f"--storage.tsdb.path={data}", f"--web.listen-address={address}"]
    with log.open("wb") as output, subprocess.Popen(["prometheus", *words], stderr=output) as process:
        try:
            eventually(lambda: _ready(address), 60, log.read_text)
            yield f"http://{address}"
        finally:
            process.kill()


def _store(past: Mapping[str, Samples], file: Path, data: Path) -> None:
    with file.open("w") as text:
        for series in sorted(past):
            text.writelines(f"{series} {value} {at}\n" for at, value in past[series])
        text.write("# EOF\n")
    # It reads the whole file for each block, and a block has only 2 hours by default.
    words = ["tsdb", "create-blocks-from", "--max-block-duration=500h", "--quiet", "openmetrics"]
    subprocess.run(["promtool", *words, file, data], check=True)


def _ready(address: str) -> bool:
    try:
        with urllib.request.urlopen(f"http://{address}/-/ready", timeout=5):
            return True
    except OSError:  # also the status 503, while it loads its data
        return False
