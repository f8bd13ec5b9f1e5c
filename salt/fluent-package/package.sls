{%- set package = pillar.settings['fluent-package'] %}
{%- set supplied = pillar.artifacts.files.get('fluent-package') %}
{%- if supplied %}

fetch the archive of fluent-package:
  file.managed:
    - name: /var/cache/utopia/artifacts/{{ supplied.file }}
    - source: {{ pillar.artifacts.url }}/{{ supplied.file }}
    - source_hash: {{ supplied.sha256 }}
    - makedirs: True

install fluent-package:
  fluent_package.supplied:
    - name: /var/cache/utopia/artifacts/{{ supplied.file }}
    - require:
      - file: fetch the archive of fluent-package
{%- else %}

install fluent-package:
  fluent_package.published:
    - name: fluent-package
    - settings: {{ package | json }}
    - codename: {{ grains.oscodename }}
    - closed: {{ pillar.settings.base.apt_from_admin | json }}
{%- endif %}

# The package would restart its own service after an upgrade. We use other units, which restart node by node.
disable automatic restarts of fluent-package:
  file.managed:
    - name: /etc/default/fluentd
    - contents: |
        # managed by Salt - edit salt/fluent-package/package.sls
        FLUENT_PACKAGE_OPTIONS=""
        FLUENT_PACKAGE_SERVICE_RESTART=manual
    - require:
      - fluent_package: install fluent-package
