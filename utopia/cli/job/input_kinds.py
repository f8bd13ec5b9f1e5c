"""Name what standard input can have for a run."""

# SILENT: an open pipe without data so far. It is either a slow program, or what ssh and some CI systems leave open.
# KEYBOARD: a terminal, while the output is redirected.
NOTHING, DATA, SILENT, KEYBOARD, TERMINAL = "", "data", "silent", "keyboard", "terminal"
