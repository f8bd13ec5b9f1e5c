write the nodes into the hosts file:
  file.managed:
    - name: /etc/hosts
    - source: salt://base/files/hosts
    - template: jinja
    - context: {shared: True}

check that the machine has its name:
  machine.named:
    - name: {{ pillar.node.name }}
    - address: {{ pillar.node.address }}
    - require:
      - file: write the nodes into the hosts file

# Only our names. The node's proof compares the hosts file with it.
keep a copy of the hosts file:
  file.managed:
    - name: /etc/utopia/hosts
    - source: salt://base/files/hosts
    - template: jinja
    - makedirs: True
