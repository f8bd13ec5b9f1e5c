# An aggregator of the provider fluentd. It receives lines from the shippers of all nodes and writes them into the log index.
# `settings: {fluentd-aggregator: {...}}` of an environment overrides these keys.
state_dir: /var/lib/log-aggregator  # buffers and dead letters
# Most disk space for lines that wait while the log index does not answer.
buffer_megabytes: 8192
# When the buffer is full: `block` accepts no more lines, which then wait on their nodes. `drop_oldest_chunk` deletes the oldest.
overflow_action: block
chunk_megabytes: 8  # size of one part of the buffer
flush_seconds: 2  # time between two writes of the buffer
flush_threads: 4  # writes to the log index at once
memory: 2G  # memory limit of the service
