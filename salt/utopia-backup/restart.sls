{% from 'restart.jinja' import restarted with context %}
{{ restarted('utopia-backup', probe='backup') }}
