"""Move roles between nodes in `bootstrap cluster`. `topology/stages.py` has the order."""
