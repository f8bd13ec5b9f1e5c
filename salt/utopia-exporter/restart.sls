{% from 'restart.jinja' import restarted, tried with context %}
{{ tried('utopia-exporter') }}
{{ restarted('utopia-exporter') }}
