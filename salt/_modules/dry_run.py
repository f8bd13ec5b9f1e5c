"""Check all states of this node without changes, like `state.apply test=True`."""


def states(sums):
    """Check every state of this node's components. Return state -> result, changes, comment, __sls__.

    `sums`: path -> SHA-256 of all files that the master serves (module served). If nothing could be checked, return a
    list of lines with the reason.

    CLI Example: salt '*' dry_run.states '{}'
    """
    conflict = __salt__["states.running"]()
    if conflict:
        return conflict
    with __salt__["served.highstate"](sums, test=True) as highstate:
        pillar = highstate.opts["pillar"]
        high, errors = highstate.render_highstate({"base": list(pillar["components"])})
        errors = errors or pillar.get("_errors")
        if not errors:
            highstate.state.functions["units.read_ahead"](sorted(set(_units(high))))
        found = None if errors else highstate.state.call_high(high)
    if not isinstance(found, dict):
        return [str(line) for line in errors or found]
    wanted = ("result", "changes", "comment", "__sls__")
    return {key: {name: state.get(name) for name in wanted} for key, state in found.items()}


def _units(high):
    """Yield the units that rendered states will ask for. One that is missing here costs a call of its own."""
    for state in (state for state in high.values() if isinstance(state, dict)):
        for words in (state.get("units", ()), state.get("restart", ())):
            arguments = {key: value for word in words if isinstance(word, dict) for key, value in word.items()}
            if "reread" in words:
                yield from arguments["units"]
            elif "name" in arguments and any(
                function in words for function in ("running", "retried", "marked", "reloaded")
            ):
                yield arguments["name"]
