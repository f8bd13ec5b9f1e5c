"""Explain an application that runs but does not work, from the edges' log and its own."""
