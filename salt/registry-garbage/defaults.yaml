# Delete layers that no container image uses. `settings: {registry-garbage: {...}}` of an environment overrides these keys.
at: '*-*-* 04:10:00'  # when it runs, as OnCalendar= of systemd
