# The log shipper of the provider fluentd. Its package comes from your mirror.
# `settings: {fluentd: {...}}` of an environment overrides these keys.
user: _fluentd  # user of the service, created by the package
state_dir: /var/lib/log-shipper  # positions, buffers and dead letters
# Most disk space for lines that wait while the log index does not answer.
buffer_megabytes: 2048
# When the buffer is full: `block` stops reading until there is space. `drop_oldest_chunk` deletes the oldest lines.
overflow_action: block
chunk_megabytes: 8  # size of one part of the buffer
flush_seconds: 2  # time between two writes of the buffer
trace_heads: []  # first words of traces, in addition to those in salt/rsyslog/defaults.yaml
trace_seconds: 2  # how long to wait for the rest of a trace
memory: 1G  # memory limit of the service
# External aggregators (name:port), which get all lines instead of the log index. Nodes with the role log-aggregator are used
# without a setting.
aggregators: []
aggregators_ca: /etc/utopia/ca.crt  # the CA of their certificates
