{%- from 'marathon/link.jinja' import classes, marathon, sources with context %}
{%- for name, path in sources.items() %}

write {{ name }} of the link to mesos:
  file.managed:
    - name: {{ path }}
    - source: salt://marathon/files/link/{{ name }}.java
    - makedirs: True
    - require_in:
      - once: compile the link to mesos
{%- endfor %}
{%- if classes %}

# Debian's runtime contains the compiler, only without the command javac.
compile the link to mesos:
  once.run:
    - name: >-
        umask 022; {{ marathon.java }} -XX:TieredStopAtLevel=1 -m jdk.compiler/com.sun.tools.javac.Main -proc:none
        -cp "$(printf %s: /opt/marathon/lib/*.jar){{ classes }}" -d {{ classes }} {{ sources.values() | join(' ') }}
    - mark: {{ classes }}/.whole
    - makes: [{{ classes }}]
    - require:
      - file: activate the release of marathon
    - require_in:
      - file: configure marathon
{%- endif %}
