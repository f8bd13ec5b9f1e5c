"""The alert rules as production has them, and the real promtool to evaluate them."""

from __future__ import annotations

import json
import re
import subprocess
import tempfile
from collections.abc import Mapping
from pathlib import Path
from typing import Any

import jinja2
import yaml

from bootstrap.base import engine, paths
from bootstrap.topology.plan import Plan

TEMPLATE = paths.SALT / "prometheus/files/rules.yml.jinja"


def promtool() -> str:
    """Return the program. Install it if it is missing."""
    engine.install({"promtool": "prometheus"}, lambda _node, _text: None, why="alert rules are tested with promtool")
    return "promtool"


def pillar_of(made: Plan) -> dict[str, Any]:
    """Return what the template reads about an environment."""
    own = next(own for own in made.node_pillar.values() if "alerts" in own)
    return {**made.pillar, **own}


def rendered(pillar: Mapping[str, Any]) -> list[dict[str, Any]]:
    """Return the rules, without the shorter delays of a lab."""
    environment = jinja2.Environment(autoescape=False)
    environment.filters["json"] = json.dumps
    environment.filters["regex_replace"] = lambda text, pattern, new: re.sub(pattern, new, text)  # one of Salt's
    settings = {**pillar["settings"]["prometheus"], "lab_alert_after": ""}
    text = environment.from_string(TEMPLATE.read_text()).render(prometheus=settings, pillar=pillar)
    return [rule for group in yaml.safe_load(text)["groups"] for rule in group["rules"] or ()]


def started(rules: list[dict[str, Any]], series: Mapping[str, str], *, step: int, every: int, until: int) -> set[str]:
    """Return the names of the alerts that fire at some time. `series`: values in promtool's notation.

    Times are seconds: `step` between two values, `every` between two evaluations.
    """
    fired = f'count by (alertname) (count_over_time(ALERTS{{alertstate="firing"}}[{until}s]))'
    test = {
        "interval": f"{step}s",
        "input_series": [{"series": name, "values": values} for name, values in series.items()],
        "promql_expr_test": [{"expr": fired, "eval_time": f"{until}s", "exp_samples": []}],
    }
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "rules").write_text(json.dumps({"groups": [{"name": "all", "rules": rules}]}))
        document = {"rule_files": ["rules"], "evaluation_interval": f"{every}s", "tests": [test]}
        Path(folder, "test").write_text(json.dumps(document))
        command = [promtool(), "test", "rules", "test"]
        done = subprocess.run(command, cwd=folder, check=False, text=True, capture_output=True, timeout=600)
    output = done.stdout + done.stderr
    names = set(re.findall(r'alertname="(\w+)"', output.partition(" got: ")[2]))
    assert bool(names) == bool(done.returncode), output
    return names
