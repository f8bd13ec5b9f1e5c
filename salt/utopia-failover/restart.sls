{% from 'restart.jinja' import restarted with context %}
{{ restarted('utopia-failover', probe='failover-store') }}
