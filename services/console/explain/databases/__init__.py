"""Judge and explain databases. `health.of` is the source of their state for all commands and pages."""
