---
# What all scenarios share. A scenario is molecule/<role>/: an empty molecule.yml, by which Molecule finds it, and its
# topology in molecule-<role>/cluster.yaml, which is an environment like any other. See molecule/README.md.
dependency: {name: galaxy, enabled: false}
prerun: false  # it would look for roles and collections, of which there are none

driver: {name: default}  # the playbooks make the machines, with the driver of `bootstrap` that MACHINES names

ansible:
  cfg:
    defaults: {localhost_warning: false, callback_result_format: yaml}  # a failure is to be read by people
  executor:
    backend: ansible-playbook
  playbooks:
    create: ${MOLECULE_PROJECT_DIRECTORY}/molecule/playbooks/create.yml
    converge: ${MOLECULE_PROJECT_DIRECTORY}/molecule/playbooks/converge.yml
    verify: ${MOLECULE_PROJECT_DIRECTORY}/molecule/playbooks/verify.yml
    destroy: ${MOLECULE_PROJECT_DIRECTORY}/molecule/playbooks/destroy.yml

verifier: {name: ansible}  # verify.yml runs `bootstrap verify`

scenario:
  test_sequence: [destroy, syntax, create, converge, idempotence, verify, destroy]
  create_sequence: [create]
  converge_sequence: [create, converge]
  destroy_sequence: [destroy]
