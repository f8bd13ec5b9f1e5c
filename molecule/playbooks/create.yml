---
- name: Create
  hosts: localhost
  connection: local
  gather_facts: false
  vars_files: [scenario.yml]
  tasks:
    - name: The topology is there
      ansible.builtin.import_tasks: ../tasks/topology.yml

    - name: The state folder has a place for secrets
      ansible.builtin.file: {path: "{{ secrets }}", state: directory, mode: "0700"}
      when: scenario == 'backup'

    - name: The password of the backups is given, as by an operator
      ansible.builtin.copy:
        dest: "{{ secrets }}/given-backup-password"
        content: "{{ lookup('password', '/dev/null', length=32, chars=['hexdigits']) }}"
        mode: "0600"
        force: false
      no_log: true
      when: scenario == 'backup'

    - name: The scenario's machines boot and let us in
      ansible.builtin.command:
        argv: ["{{ command }}", cluster, --env, "{{ topology }}", --only, machines, --json]
      register: made
      changed_when: (made.stdout | from_json).changes > 0
