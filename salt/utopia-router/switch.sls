{% from 'replace.jinja' import replace %}
{{ replace(
  'bamboo',
  'utopia-router',
  after=[{'file': 'configure utopia-router'}, {'file': 'record the version of utopia-router'}],
  files=['/var/bamboo', '/var/lib/bamboo'],
  units=['bamboo-reload.timer', 'bamboo-reload.path', 'bamboo-reload.service'],
) }}
