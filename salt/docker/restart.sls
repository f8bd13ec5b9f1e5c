{% from 'restart.jinja' import restarted with context %}
{%- set image = salt['pillar.get']('artifacts:files:task-image') %}
{%- if image %}

# With another folder or storage driver, the engine starts empty.
load the task image after the restart:
  engine.loaded:
    - name: {{ image.image }}
    - archive: /var/cache/utopia/artifacts/{{ image.file }}
    - require:
      - readiness: wait until docker is back
    - require_in:
      - restart: remove the restart marker of docker
{%- endif %}
{{ restarted('docker') }}
