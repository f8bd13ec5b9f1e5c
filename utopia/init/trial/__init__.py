"""Start a set of applications in a throwaway network, and observe them. utopia/README.md describes the trial."""

from utopia.init.trial.conducting import run
from utopia.init.trial.model import RELEASE, Observed, State, Subject, Trial, Want, Written

__all__ = ["RELEASE", "Observed", "State", "Subject", "Trial", "Want", "Written", "run"]
