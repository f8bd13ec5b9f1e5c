# Configure the package sources, if the settings name any. Otherwise the machine keeps its own.
{%- set base = pillar.settings.base %}
{%- set ours = '/etc/utopia/apt' %}
{%- set named = base.apt_sources or base.apt_from_admin %}
{%- set chosen = named or base.apt_proxy %}

{%- if chosen %}

configure apt:
  file.managed:
    - name: /etc/apt/apt.conf.d/60-utopia
    - source: salt://base/files/apt.conf
    - template: jinja
    - context: {{ {'base': base, 'folder': ours} | json }}
{%- else %}

remove the apt settings of utopia:
  file.absent:
    - name: /etc/apt/apt.conf.d/60-utopia
{%- endif %}
{%- if base.apt_from_admin %}

install the key of the admin node's packages:
  file.managed:
    - name: {{ ours }}/admin.asc
    - contents_pillar: packages:key
    - makedirs: True
    - require_in:
      - file: configure the package sources
{%- endif %}
{%- if named %}

configure the package sources:
  file.managed:
    - name: {{ ours }}/utopia.sources
    - source: salt://base/files/utopia.sources
    - template: jinja
    - makedirs: True
    - context: {{ {'base': base, 'folder': ours} | json }}
{%- endif %}
{%- if chosen %}

# After a power cut, the sources and their lists can both be empty. finish-packages runs only after this.
update the package lists after a change of sources:
  cmd.run:
    - name: find /var/lib/apt/lists -maxdepth 1 -name '*Release' -empty -delete; apt-get --quiet --quiet update --error-on=any
    - onchanges:
      - file: configure apt
{%- if named %}
      - file: configure the package sources
{%- endif %}
{%- endif %}
