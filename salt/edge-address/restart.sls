{% from 'restart.jinja' import restarted with context %}
{{ restarted('edge-address') }}
