---
- name: Destroy
  hosts: localhost
  connection: local
  gather_facts: false
  vars_files: [scenario.yml]
  vars:
    busy: 15  # exit status: what a killed Molecule left running has not ended
  tasks:
    - name: The topology is there
      ansible.builtin.import_tasks: ../tasks/topology.yml

    - name: Machines, volumes, network, keys and secrets of the scenario are gone
      ansible.builtin.command:
        argv: ["{{ command }}", destroy, --env, "{{ topology }}", --state, --json]
      register: gone
      until: gone.rc != busy
      retries: 100
      delay: 3
      changed_when: (gone.stdout | from_json).removed | length > 0
