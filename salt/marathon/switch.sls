{% from 'replace.jinja' import replace %}
{{ replace(
  'utopia-scheduler',
  'marathon',
  after=[{'file': 'configure marathon'}, {'file': 'record the release of marathon'}],
  files=['/etc/utopia-scheduler', '/var/lib/utopia-scheduler/framework-id'],
) }}
