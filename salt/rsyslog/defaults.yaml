# The log shipper of the provider rsyslog. `settings: {rsyslog: {...}}` of an environment overrides these keys.
packages: [rsyslog, rsyslog-elasticsearch]  # Debian packages to install
state_dir: /var/lib/log-shipper  # positions, buffers and rejected lines
# Most disk space for lines that wait while the log index does not answer. It never takes more than half of the free space.
# When the buffer is full, reading waits. The log watch rescues or counts the lines that their sources delete meanwhile.
buffer_megabytes: 512
buffer_file_kilobytes: 128  # never lower it: rsyslog 8.2302 cannot read on in a file that is larger
batch: 256  # lines per request to the log index
memory: 512M  # memory limit of the service; a trace that fills a log file needs 300 MB
statistics_seconds: 10  # time between two reports of its counters
# First words of traces, in addition to names of classes with dots (java.lang.Error: ...). The lines below belong to them.
trace_heads:
  - 'Caused by:'
  - 'Error: '
  - Exception in
  - 'RangeError: '
  - 'ReferenceError: '
  - 'SyntaxError: '
  - Traceback (most recent
  - 'TypeError: '
  - 'Unhandled '
trace_seconds: 2  # how long to wait for the rest of a trace
