---
# What the playbooks know of a scenario: its topology, and the command that makes, converges, proves and removes it.
scenario: "{{ lookup('env', 'MOLECULE_SCENARIO_NAME') }}"
machines: "{{ lookup('env', 'MACHINES') or 'docker' }}"
env_name: "molecule-{{ scenario }}{{ '' if machines == 'docker' else '-' ~ machines }}"
project: "{{ lookup('env', 'MOLECULE_PROJECT_DIRECTORY') }}"
# A site's scenario imports these playbooks. Its topology lies beside the site's other environments.
ours: "{{ (project ~ '/molecule/playbooks') | realpath == playbook_dir | realpath }}"
written: "{{ lookup('env', 'MOLECULE_SCENARIO_DIRECTORY') if ours else project }}/molecule-{{ scenario }}/cluster.yaml"
as_written: "{{ lookup('file', written) | from_yaml }}"
fewer: "{{ lookup('env', 'MOLECULE_SCENARIO_DIRECTORY') }}/virtual.yaml"
for_virtual: "{{ lookup('file', fewer) | from_yaml if fewer is file else {} }}"
copied: "{{ project }}/build/molecule/{{ env_name }}/cluster.yaml"
topology: "{{ written if machines == 'docker' else copied }}"
state_home: "{{ lookup('env', 'XDG_STATE_HOME') or lookup('env', 'HOME') ~ '/.local/state' }}"
state_folder: "{{ lookup('env', 'UTOPIA_STATE_DIR') or state_home ~ '/utopia' }}/{{ env_name }}"
secrets: "{{ state_folder }}/secrets"
command: "{{ project ~ '/.venv/bin/bootstrap' if ours else 'bootstrap' }}"
