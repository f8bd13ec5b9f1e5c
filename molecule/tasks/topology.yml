---
# With MACHINES=qemu, the scenario's topology is copied with that driver, and with the keys of its virtual.yaml.
- name: MACHINES names a driver
  ansible.builtin.assert:
    that: machines in ['docker', 'qemu']
    fail_msg: "MACHINES is '{{ machines }}': choose docker or qemu"
    quiet: true

- name: A site chooses its driver in the topology
  ansible.builtin.assert:
    that: ours or machines == 'docker'
    fail_msg: "MACHINES is only for the platform's scenarios. Unset it, and write the driver into {{ written }}"
    quiet: true

- name: The machines are throwaway ones
  ansible.builtin.assert:
    that: as_written.driver.name | default(as_written.driver) != 'ssh' and not as_written.driver.hosts | default(none)
    fail_msg: "{{ written }} has existing hosts, and a scenario deletes its keys and secrets. Use the driver docker or qemu"
    quiet: true

- name: The copy of the topology has a folder
  ansible.builtin.file: {path: "{{ topology | dirname }}", state: directory, mode: "0755"}
  when: topology != written

- name: The copy of the topology has the driver
  ansible.builtin.copy:
    dest: "{{ topology }}"
    content: >-
      {{ as_written | combine(for_virtual) | combine({'driver': {'name': machines}}, recursive=true)
         | to_nice_yaml(sort_keys=false) }}
    mode: "0644"
  when: topology != written
