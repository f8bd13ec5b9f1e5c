{% from 'restart.jinja' import restarted, tried with context %}
{{ tried('utopia-router') }}
{{ restarted('utopia-router', probe='ingress') }}
