# CONTRIBUTING.md, "Add a component", explains these keys.
shared:
  units: [rsyslog, fluentd]
footprint:
  folders: {state_dir: ["*.qi", "{containers,journal,refused}.0*", imfile-state*, imjournal*, excess*]}
free_settings: >-
  packages buffer_megabytes buffer_file_kilobytes batch memory statistics_seconds trace_heads trace_seconds
