---
- name: Verify
  hosts: localhost
  connection: local
  gather_facts: false
  vars_files: [scenario.yml]
  vars:
    node: "{{ (nodes.stdout | from_json).nodes | last }}"
  tasks:
    # The checks then also prove that the packet filter, the kernel's settings and the services return after a boot.
    - name: A machine with a kernel of its own reboots
      when: machines == 'qemu'
      block:
        - name: The nodes are known
          ansible.builtin.command:
            argv: ["{{ command }}", nodes, --env, "{{ topology }}", --json]
          register: nodes
          changed_when: false

        - name: The last node reboots
          ansible.builtin.command:
            argv: ["{{ command }}", node, reboot, "{{ node.name }}", --env, "{{ topology }}", --json,
                   "--accept-downtime={{ (node.roles or ['base']) | join(',') }}"]
          changed_when: true

        - name: Report the reboot
          ansible.builtin.debug:
            msg: "{{ scenario }}: {{ node.name }} has booted again"

        # Without the module, the service would use wireguard-go, and all checks would pass.
        - name: The tunnels are those of the kernel
          when: "'wireguard' in node.roles"
          block:
            - name: Each node has a device of the module
              ansible.builtin.command:
                argv: ["{{ command }}", ssh, --env, "{{ topology }}", "{{ item }}", --, ip link show up type wireguard]
              register: devices
              loop: "{{ (nodes.stdout | from_json).nodes | map(attribute='name') }}"
              changed_when: false
              failed_when: devices.rc != 0 or not devices.stdout

            - name: Report the tunnels
              ansible.builtin.debug:
                msg: "{{ scenario }}: the kernel has the tunnels of {{ devices.results | map(attribute='item') | join(', ') }}"

    - name: Testinfra passes for every role on every node
      ansible.builtin.command:
        argv: ["{{ command }}", verify, --env, "{{ topology }}"]  # JSON would bury a failed check
      register: proof
      changed_when: false

    - name: Tell how many checks there were
      ansible.builtin.debug:
        msg: "{{ scenario }}: {{ proof.stdout | regex_search('[0-9]+ checks passed in .* s') }}"
