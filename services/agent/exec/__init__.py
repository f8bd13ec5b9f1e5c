"""Connect `utopia exec`, `utopia forward` and a run's input to a container."""
