# Each node writes a test line every minute, with the counters of its log shipper.
# `settings: {log-canary: {...}}` of an environment overrides these keys.
seconds: 60  # between two lines; `bootstrap status` reports a node without a line for three minutes
