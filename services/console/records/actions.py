"""List what a request can `do`. Other code reads the row of an action, and never compares its name."""

from __future__ import annotations

from dataclasses import dataclass


@dataclass(frozen=True, slots=True, kw_only=True)
class Kind:
    """What an action does, and its words."""

    new_settings: bool = False  # it takes waiting config and runs the release command, and a freeze stops it
    reads_file: bool = False  # the settings come from utopia.yaml, so all rules apply
    sets_config: bool = False
    returns: bool = False  # to the settings of an earlier release
    adjusts: bool = False  # the instances of the live release, or of one of its processes
    scales: bool = False  # it replaces no instance, and stopping must always be possible
    restarts: bool = False
    removes: bool = False
    moves_data: bool = False
    restores: bool = False  # the data comes from a backup
    noun: str = "scaling to {instances}"  # in messages, if it has no release
    remedy: str = "correct this"  # for a broken house rule
    done: str = "deployed"  # for people. Records say "live" for each success, also of a removal
    button: str = ""  # empty: the dashboard does not offer it
    number: str = ""  # the field of the request that the dashboard's form sets


_ANOTHER = "choose another release, or use `--only image`"
KINDS = {
    "deploy": Kind(new_settings=True, reads_file=True, remedy="fix utopia.yaml"),
    "rollback": Kind(returns=True, remedy=_ANOTHER, button="Roll back", number="release"),
    "scale": Kind(adjusts=True, scales=True, done="scaled", button="Scale", number="instances"),
    "restart": Kind(adjusts=True, restarts=True, done="restarted", noun="the restart", button="Restart"),
    "config": Kind(new_settings=True, sets_config=True),
    "remove": Kind(removes=True, done="removed", noun="the removal", button="Remove"),
    "move": Kind(moves_data=True, done="moved"),
    "restore": Kind(moves_data=True, restores=True, done="restored"),
}


def kind_of(do: str) -> Kind:
    """Return the row of an action. One that a later version has stored is treated as an ordinary release."""
    return KINDS.get(do) or Kind(new_settings=True)


class HasKind:
    """A value that names an action. Only the name is stored."""

    __slots__ = ()
    do: str

    @property
    def kind(self) -> Kind:
        """Return the row of its action."""
        return kind_of(self.do)
