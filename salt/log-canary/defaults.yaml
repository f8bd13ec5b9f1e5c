# Each node writes a test line every minute, with the counters of its log shipper.
# `settings: {log-canary: {...}}` of an environment overrides these keys.
seconds: 60  # between two lines; `bootstrap status` reports a node without a line for three minutes
# Most disk space for lines that Docker deletes before the shipper has read them, and for the excess of floods.
# It never takes more than half of the free space. At the limit, the application with the most such lines loses its oldest ones.
rescue_megabytes: 256
