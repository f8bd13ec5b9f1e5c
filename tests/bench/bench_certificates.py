"""Measure a route change at an edge with one certificate and at one with 1,000.

Prints the median milliseconds from Marathon's event to the first verified HTTPS answer under the new host name. The
edges take turns, so that both see the same load of the machine. Real HAProxy and ZooKeeper, the router as a program.
Exits 1 if 1,000 certificates more than double the time of a change without a reload.
"""

import ssl
import statistics
import sys
import tempfile
import time
from contextlib import ExitStack
from pathlib import Path

ROOT = Path(__file__).parents[2]
sys.path[:0] = [str(ROOT), str(ROOT / "tests"), str(ROOT / "tests/services/router")]

from real_servers.small_zookeeper import ZooKeeper  # noqa: E402
from router_lab import Edge, Marathon, Tasks, task, until, vhost  # noqa: E402
from samples import company_ca  # noqa: E402 - after the path is known
from tls_lab import shows, verified, with_tls  # noqa: E402

MANY, CHANGES, RELOADS, BOUND = 1000, 50, 7, 2.0
PAUSE = 0.3  # seconds between changes: more than the router's coalescing
HOSTS = [f"host-{number}.example" for number in range(MANY)]
CONTEXT = ssl.create_default_context(cadata=company_ca.ROOT.leaf)


def start(stack, folder, zookeeper, port, count):
    """Return an edge with 1,000 routes, and `count` certificates: a wildcard, and those of a team."""
    marathon = Marathon()
    marathon.start()
    stack.callback(marathon.stop)
    for number in range(0, MANY, 50):
        marathon.put(vhost(f"/shop/{number}", ",".join(HOSTS[number : number + 50]), [task(str(number), port)]))
    store = {"zookeeper_hosts": [zookeeper.address], "zookeeper_path": f"/{count}/state", "reload_seconds": 0}
    edge = Edge(folder, marathon, with_tls(folder) | store)
    (folder / "topology" / "company.pem").write_text(company_ca.issue(company_ca.CA, "*.bench.example").pem)
    stack.callback(edge.stop)
    edge.start().serves(HOSTS[-1])
    until(lambda: edge.ask("/api/certificates/shop/none", "DELETE").status == 200, "no ZooKeeper")
    for host in HOSTS[: count - 1]:
        issued = company_ca.issue(company_ca.CA, host)
        answer = edge.ask("/api/certificates/shop", "POST", body={"pem": issued.pem})
        assert answer.status == 200, answer.text
    if count > 1:
        shows([edge], host, issued.sha256)
    edge.settled()
    assert sum(bool(each["serves"]) for each in edge.ask("/api/certificates").json()["certificates"]) == count
    return edge


def change(edge, port, host, **labels):
    """Return the seconds until an application answers under another host name."""
    started = time.perf_counter()
    edge.marathon.put(vhost("/shop/bench", host, [task("bench", port)], **labels))
    while verified(edge, host, CONTEXT) != b"HTTP/1.1 200 OK":
        assert time.perf_counter() - started < 60, edge.log[-2000:]
        time.sleep(0.002)
    while labels and not edge.health()["applied"]:
        time.sleep(0.002)
    seconds = time.perf_counter() - started
    edge.settled()
    time.sleep(PAUSE)
    return seconds


def row(name, pairs):
    """Print one line, and return the ratio."""
    one, many = (statistics.median(column) * 1000 for column in zip(*pairs, strict=True))
    print(f"{name:<28}{one:>10.1f}{many:>10.1f}{many / one:>8.2f}", flush=True)
    return many / one


def main():
    """Measure both kinds of changes, and print the results."""
    with ExitStack() as stack:
        folder, tasks = Path(stack.enter_context(tempfile.TemporaryDirectory())), Tasks()
        stack.callback(tasks.close)
        zookeeper, port = ZooKeeper(folder), tasks.start("bench")
        zookeeper.start()
        stack.callback(zookeeper.stop)
        edges = [start(stack, folder / str(count), zookeeper, port, count) for count in (1, MANY)]
        print(f"{'certificates':<28}{1:>10}{MANY:>10}{'ratio':>8}")
        plain = [[change(edge, port, f"{n}.bench.example") for edge in edges] for n in range(CHANGES)]
        ratio = row("a new host name, ms", plain)
        shapes = [(f"r{n}.bench.example", ("roundrobin", "leastconn")[n % 2]) for n in range(RELOADS)]
        row("with a reload, ms", [[change(e, port, h, HAPROXY_0_BALANCE=b) for e in edges] for h, b in shapes])
    return 0 if ratio <= BOUND else 1


if __name__ == "__main__":
    sys.exit(main())
