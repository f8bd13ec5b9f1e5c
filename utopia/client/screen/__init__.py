"""Show plans, events, tables and errors. The layout is pure; only `Screen` prints."""
