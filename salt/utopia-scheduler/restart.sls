{% from 'restart.jinja' import restarted, tried with context %}
{{ tried('utopia-scheduler') }}
{{ restarted('utopia-scheduler', probe='marathon') }}
