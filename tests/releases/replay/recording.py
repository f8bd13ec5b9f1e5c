"""Record the sequences with a release. The record contains them, so later changes of a sequence do not affect it."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import yaml
from releases.probes.declared import ROOT
from releases.replay import documented, playing, replaying

_HERE = Path(__file__).parent
_INTERRUPTED = 130


def sequences() -> dict[str, Any]:
    """Return the sequences, by name."""
    found = {}
    for path in sorted(_HERE.glob("sequences/*.yaml")):
        for name, sequence in yaml.safe_load(path.read_text()).items():
            steps = [{"run": step} if isinstance(step, str) else step for step in sequence["steps"]]
            found[name] = sequence | {"steps": steps}
    return found


def record(names: dict[str, list[str]]) -> dict[str, Any]:
    """Exit if the manual has a command without a step, or if a step fails."""
    chosen, left_out = sequences(), yaml.safe_load((_HERE / "left-out.yaml").read_text())
    try:
        covered = documented.coverage(ROOT, names, chosen, left_out)
    except LookupError as error:
        raise SystemExit(str(error)) from error
    results, problems = replaying.play(chosen), []
    for name, sequence in chosen.items():
        for step, result in zip(sequence["steps"], results[name], strict=False):
            errors, status = result.pop("errors", ""), result["status"]
            is_expected = step.get("may fail") or status in (0, _INTERRUPTED if step.get("as") == "stream" else 0)
            if status == playing.NO_END or not is_expected:
                problems.append(f"{name}: `{step['run']}` has the status {status}: {errors or result}")
    if problems:
        raise SystemExit("\n".join(["the sequences were not recorded:", *problems]))
    numbered = {name: {str(n): result for n, result in enumerate(each, 1)} for name, each in results.items()}
    return {"documented": covered, "sequences": chosen, "results": numbered}
