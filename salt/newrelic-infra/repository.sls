{%- set newrelic_infra = pillar.settings['newrelic-infra'] %}
{%- set key = pillar.artifacts.files['newrelic-key'] %}
{%- set base = pillar.settings.base %}
{#- apt reads only one of these folders (base/files/apt.conf), and rejects a source that is listed with two keyrings. #}
{%- set folders = ['/etc/apt/sources.list.d', '/etc/utopia/apt'] %}
{%- set repository = newrelic_infra.repository.rstrip('/') %}
{%- set is_listed = base.apt_sources | selectattr('uri', 'in', [repository, repository ~ '/']) | list %}
{%- set is_vendor = repository.startswith('https://download.newrelic.com/') %}
{%- set may_be_mirrored = is_vendor and base.apt_sources %}
{%- set used = none if is_listed or (is_vendor and base.apt_from_admin) else folders[1 if base.apt_sources or base.apt_from_admin else 0] %}

fetch the key of newrelic's repository:
  file.managed:
    - name: /var/cache/utopia/artifacts/{{ key.file }}
    - source: {{ pillar.artifacts.url }}/{{ key.file }}
    - source_hash: {{ key.sha256 }}
    - makedirs: True

# apt installs only packages that this key has signed.
trust the key of newrelic's repository:
  apt_key.pinned:
    - name: /usr/share/keyrings/newrelic-infra.gpg
    - source: /var/cache/utopia/artifacts/{{ key.file }}
    - fingerprint: '{{ newrelic_infra.key_fingerprint }}'
    - setting: newrelic-infra.key_fingerprint
{%- if grains.oscodename != 'bookworm' and used and not may_be_mirrored %}{# a mirror has its own key #}
    - instead_of_sha1: newrelic-infra-sha256.gpg as the artifact newrelic-key
{%- endif %}
    - require:
      - file: fetch the key of newrelic's repository
{%- for folder in folders if folder != used %}

remove the repository of newrelic from {{ folder }}:
  file.absent:
    - name: {{ folder }}/newrelic-infra.sources
{%- endfor %}
{%- if used %}

add the repository of newrelic:
  file.managed:
    - name: {{ used }}/newrelic-infra.sources
    - source: salt://newrelic-infra/files/newrelic-infra.sources
    - template: jinja
    - context: {{ {'agent': newrelic_infra} | json }}
{%- if may_be_mirrored %}
    # A mirror that has the agent is enough. Its nodes may not reach the vendor.
    - unless: test ! -e {{ used }}/newrelic-infra.sources && apt-cache show newrelic-infra
{%- endif %}
    - require:
      - apt_key: trust the key of newrelic's repository
    - require_in:
      - pkg: install newrelic-infra
{%- endif %}
