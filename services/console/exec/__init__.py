"""Connect `utopia exec` with a command in an instance, and `utopia forward` with its port."""
