---
# Molecule runs this twice. It takes the second time for idempotent when no task says "changed".
- name: Converge
  hosts: localhost
  connection: local
  gather_facts: false
  vars_files: [scenario.yml]
  tasks:
    - name: Every node is as the states and the topology say
      ansible.builtin.command:
        argv: ["{{ command }}", cluster, --env, "{{ topology }}", --skip, verify, --json]
      register: run
      changed_when: (run.stdout | from_json).changes > 0

    - name: Tell what it took
      ansible.builtin.debug:
        msg: "{{ scenario }}: {{ (run.stdout | from_json).changes }} changes in {{ (run.stdout | from_json).seconds }} s"

    # Molecule would only name our task, and then remove the log. It skips this tag in the second run alone.
    - name: The second run changes nothing
      when: run is changed and 'molecule-idempotence-notest' in ansible_skip_tags
      vars:
        last_run: "{{ lookup('file', state_folder ~ '/run.log').split('[machines] on ') | last }}"
      ansible.builtin.fail:
        msg: |-
          Idempotence test failed. The second run changed:
          {% for line in last_run.splitlines() | select('search', ': changed |] [1-9][0-9]* changes? ') %}
          {{ line.split(' ', 2) | last }}
          {% endfor %}
