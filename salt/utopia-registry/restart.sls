{% from 'restart.jinja' import restarted, tried with context %}
{{ tried('utopia-registry') }}

change the ids of the registry's user:
{%- include 'utopia-registry/account.jinja' %}
    - in_roll: True
    - require:
      - restart: try the configuration of utopia-registry
    - require_in:
      - restart: restart utopia-registry if it is marked
{{ restarted('utopia-registry', probe='registry') }}
