{%- import_yaml 'base/shared.yaml' as shared %}

copy the files of the host's owner:
  originals.kept:
    - name: /var/lib/utopia/originals
    - shared: {{ shared | dictsort | selectattr(0, 'in', pillar.components) | map('last') | list | json }}
    - failhard: True
