"""The state machine that conducts every change."""
