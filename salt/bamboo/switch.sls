{% from 'replace.jinja' import replace %}
{{ replace(
  'utopia-router',
  'bamboo',
  after=[{'file': 'record the release of bamboo'}, {'file': 'configure bamboo'}, {'file': 'write the template of bamboo'}],
  files=['/etc/utopia-router', '/var/lib/utopia-router/state.json'],
) }}
