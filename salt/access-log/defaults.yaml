# The way of an edge's access log to the log index. `settings: {access-log: {...}}` of an environment overrides these keys.
sample: 1  # one stored line stands for up to so many successful requests; 1: store every line
# Most disk space for compressed lines that wait. It never takes more than half of the free space.
# At the limit, the application with the most waiting lines loses its oldest ones.
buffer_megabytes: 512
