{% from 'replace.jinja' import replace %}
{{ replace(
  'marathon',
  'utopia-scheduler',
  after=[{'file': 'configure utopia-scheduler'}, {'file': 'record the version of utopia-scheduler'}],
  files=['/etc/marathon'],
) }}
