---
# What the playbooks know of a scenario: its topology, and the command that makes, converges, proves and removes it.
scenario: "{{ lookup('env', 'MOLECULE_SCENARIO_NAME') }}"
topology: "{{ lookup('env', 'MOLECULE_SCENARIO_DIRECTORY') }}/molecule-{{ scenario }}/cluster.yaml"
state_home: "{{ lookup('env', 'XDG_STATE_HOME') or lookup('env', 'HOME') ~ '/.local/state' }}"
secrets: "{{ lookup('env', 'UTOPIA_STATE_DIR') or state_home ~ '/utopia' }}/molecule-{{ scenario }}/secrets"
command: "{{ lookup('env', 'MOLECULE_PROJECT_DIRECTORY') }}/.venv/bin/bootstrap"
