write the nodes into the hosts file:
  file.managed:
    - name: /etc/hosts
    - source: salt://base/files/hosts
    - template: jinja
    - context: {shared: True}
{%- if pillar.get('rename') %}

give the machine its name:
  machine.renamed:
    - name: {{ pillar.node.name }}
    - require:
      - file: write the nodes into the hosts file
    - require_in:
      - machine: check that the machine has its name
{%- endif %}

check that the machine has its name:
  machine.named:
    - name: {{ pillar.node.name }}
    - address: {{ pillar.node.address }}
    - require:
      - file: write the nodes into the hosts file

# Only our names. The node's proof compares the hosts file with it, and each boot restores them from it.
keep a copy of the hosts file:
  file.managed:
    - name: /etc/utopia/hosts
    - source: salt://base/files/hosts
    - template: jinja
    - makedirs: True
