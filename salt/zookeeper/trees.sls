# The owner of a tree can change everything below it: the masters that agents obey, the definitions of applications with
# their passwords, and where requests go.
{%- for node in pillar.zookeeper.trees %}

protect {{ node.path }} in zookeeper:
  znode.protected:
    - name: {{ node.path }}
    - owner: {{ node.owner | json }}
    - require:
      - readiness: wait until zookeeper is ready
{%- if node.path == pillar.ingress.zk_path %}

# One provider has a login, the other has none.
give the rules to the provider of ingress:
  znode.shared:
    - name: {{ node.path }}
    - owner: {{ node.owner | json }}
    - require:
      - znode: protect {{ node.path }} in zookeeper
{%- endif %}
{%- endfor %}
