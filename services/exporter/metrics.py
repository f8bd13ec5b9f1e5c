"""Collect metrics for one answer in Prometheus' text format."""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping

from prometheus_client.core import CounterMetricFamily, GaugeMetricFamily, Metric
from prometheus_client.exposition import CONTENT_TYPE_LATEST

CONTENT_TYPE = CONTENT_TYPE_LATEST
_STRANGE = re.compile(r"[^a-zA-Z0-9_:]+")


class Metrics:
    """Metric families by name. The first sample of a family defines its labels."""

    def __init__(self) -> None:
        self._families: dict[str, Metric] = {}
        self._comments: list[str] = []

    def comment(self, text: str) -> None:
        """Add a line for people, which Prometheus ignores."""
        self._comments.append(f"# {_escaped(text)}\n")

    def gauge(self, name: str, text: str, value: float, labels: Mapping[str, str] | None = None) -> None:
        """Add a value that can rise and fall."""
        family = self._families.setdefault(name, GaugeMetricFamily(name, text))
        family.add_sample(name, dict(labels or {}), value)

    def counter(self, name: str, text: str, value: float, labels: Mapping[str, str] | None = None) -> None:
        """Add a value that only rises. `name` ends in `_total`."""
        family = self._families.setdefault(name, CounterMetricFamily(name, text))
        family.add_sample(name, dict(labels or {}), value)

    def take(self, others: Metrics) -> None:
        """Add the metrics of another source. Mesos' master and agent both report their machine: the first counts."""
        for name, family in others._families.items():
            mine = self._families.setdefault(name, family)
            if mine is not family:
                known = [sample.labels for sample in mine.samples]
                mine.samples += [sample for sample in family.samples if sample.labels not in known]

    def collect(self) -> Iterable[Metric]:
        """Yield the metrics for prometheus_client."""
        return self._families.values()

    def text(self) -> bytes:
        """Return the answer. prometheus_client would check each name again, which takes half of a scrape."""
        lines = list(self._comments)
        for name, family in self._families.items():
            lines.append(f"# HELP {name} {_escaped(family.documentation)}\n# TYPE {name} {family.type}\n")
            lines += [f"{name}{_labels(each.labels)} {float(each.value)}\n" for each in family.samples]
        return "".join(lines).encode()


def _labels(labels: Mapping[str, str]) -> str:
    pairs = [key + '="' + _escaped(value).replace('"', r"\"") + '"' for key, value in sorted(labels.items())]
    return "{" + ",".join(pairs) + "}" if pairs else ""


def _escaped(text: str) -> str:
    return text.replace("\\", r"\\").replace("\n", r"\n")


def flat(name: str) -> str:
    """Return a name of another system for Prometheus: `master/slaves_active` -> `master_slaves_active`."""
    return _STRANGE.sub("_", name).strip("_")
