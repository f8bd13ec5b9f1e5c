{% from 'restart.jinja' import restarted, tried with context %}
{{ tried('utopia-console') }}
{{ restarted('utopia-console', probe='console') }}
