# make cluster  a verified cluster of local machines      make test   the tests for every change
ENV    ?= local
BIN    := .venv/bin
# Runs the part of tests/parts.py that has the name of the target.
PYTEST  = $(BIN)/python -m pytest tests --part=$@
# Tests start our programs hundreds of times. Compiling them anew each time takes a quarter of their start.
unexport PYTHONDONTWRITEBYTECODE

.PHONY: help cluster test check lint reference docs site pictures unit unit-bootstrap unit-salt unit-artifacts unit-services unit-scheduler states releases simulation basic-programs programs downloads services services-agents services-scheduler services-console services-router services-backup services-logs services-others guest guest-disks machines e2e e2e-local e2e-installed e2e-others wheels ci gate rota test-times nightly-guests molecule test-box kvm-access bench bench-nomad bench-traefik bench-index bench-host bench-small-host bench-three-hosts bench-applications bench-endurance bench-ansible bench-roll bench-database bench-standby bench-proof bench-node bench-nodes bench-first-run bench-set bench-flood bench-log-reading bench-init bench-commands destroy remove-machines clean

help:            ## this list
	@grep -hE '^[a-z-]+:.*##' $(MAKEFILE_LIST) | sed -E 's/:.*## /\t/' | expand -t 16

.venv/ready: .python-version requirements.lock pyproject.toml packaging/controller/venv.sh
	@PYTHON="$(PYTHON)" sh packaging/controller/venv.sh .venv
	@touch $@

cluster: .venv/ready  ## make and verify the cluster of ENV (local)
	@$(BIN)/bootstrap cluster --env $(ENV)

wheels: .venv/ready  ## the wheels of bootstrap and utopia, and the source archive, in dist/
	@$(BIN)/python -m build --no-isolation --outdir dist
	@$(BIN)/python packaging/services/cli_wheel.py --output dist

test: .venv/ready  ## everything that a change can break; uses and leaves the cluster `local`
	@$(BIN)/python tests/run.py test

check: .venv/ready  ## fast: lint, types, unit tests, rendered states, compatibility with releases
	@$(BIN)/python tests/run.py check

# Programs in these folders import their neighbours.
IMPORTS := packaging/mesos packaging/mesos/python packaging/services salt/*/files services/node/self_check services/node/store_check services/node/wireguard bootstrap/operations/updates

lint: .venv/ready
	@$(BIN)/ruff check .
	@$(BIN)/ruff format --check .
	@$(BIN)/mypy --exclude services/node/
	@MYPYPATH=$$(echo $(IMPORTS) | tr ' ' :) $(BIN)/mypy --explicit-package-bases --exclude open-files/build.py packaging salt services/node
	@$(BIN)/mypy packaging/open-files/build.py  # one run cannot have two modules named build
	@$(BIN)/yamllint --strict .

reference: .venv/ready  ## generate docs/reference/ and the JSON Schemas from the code
	@$(BIN)/python -m reference

.venv-docs/ready: packaging/manual/requirements.lock | .venv/ready
	@echo "preparing .venv-docs" >&2
	@$(BIN)/python -m venv --clear --without-pip .venv-docs
	@$(BIN)/pip --python .venv-docs install --quiet --disable-pip-version-check --no-compile --require-hashes -r $<
	@touch $@

docs: .venv-docs/ready  ## the manual as a site with search, in build/site; a broken link or anchor is an error
	@NO_MKDOCS_2_WARNING=1 .venv-docs/bin/mkdocs build 2>&1
	@echo "read it: python3 -m http.server --bind 127.0.0.1 --directory build/site"

site: docs
	@$(PYTEST) -q

pictures: .venv/ready  ## the pictures of the dashboard in docs/; needs the running cluster local
	@$(BIN)/python tests/screenshots/pictures_of_local.py
	@$(BIN)/python tests/screenshots/pictures.py

unit: unit-bootstrap unit-salt unit-artifacts unit-services unit-scheduler

unit-bootstrap unit-salt unit-artifacts unit-services unit-scheduler states releases: .venv/ready
	@$(PYTEST) -q

simulation: .venv/ready  ## scheduler, consoles and router in virtual time, with seeded commands and faults
	@$(PYTEST) -q

services: services-agents services-scheduler services-console services-router services-backup services-logs services-others  ## real programs on loopback

services-agents services-scheduler services-console services-router services-backup services-logs services-others: .venv/ready
	@$(PYTEST) -q --durations=25

basic-programs: .venv/ready
	@$(BIN)/python tests/harness/programs.py --basic

programs: .venv/ready
	@$(BIN)/python tests/harness/programs.py

downloads: programs
	@$(BIN)/python tests/harness/downloads.py

guest-disks: .venv/ready  ## what `make guest` boots
	@$(BIN)/python tests/labs/guest_disk.py

guest: guest-disks  ## a host with its own kernel and cgroup v2 joins the cluster `local`, and leaves it again
	@$(PYTEST) -v --durations=25

machines: .venv/ready  ## the machines of ENV with everything that they need, but without services
	@$(BIN)/bootstrap cluster --env $(ENV) --only machines,artifacts

e2e: e2e-local e2e-installed e2e-others  ## the cluster itself: converge, verify, break, recover

e2e-local e2e-installed e2e-others: .venv/ready
	@$(PYTEST) -v --durations=25

# The gate's first step. A guest needs all processors, so it joins the cluster `local` after the other tests.
ci:
	@.ci/run guest

# Both test a fresh clone of a commit, and remove all local machines of ours.
gate: .venv/ready  ## before a release: CI, the upgrade, a restore and the node operations; COMMIT= and PART= choose
	@$(BIN)/python tests/gate.py $(if $(COMMIT),--commit=$(COMMIT)) $(if $(PART),--part=$(PART))

rota: .venv/ready  ## the other long tests, oldest first, for MINUTES=120; PART=nightly-local-damage runs one part
	@$(BIN)/python tests/rota.py $(if $(COMMIT),--commit=$(COMMIT)) $(if $(MINUTES),--minutes=$(MINUTES)) $(if $(PART),--part=$(PART))

test-times: .venv/ready  ## the slowest parts, files and tests of the last runs; PART=nightly-local and COUNT=50 choose
	@$(BIN)/python tests/times.py $(if $(PART),--part=$(PART)) $(if $(COUNT),--count=$(COUNT))

release-%: .venv/ready
	@$(PYTEST) -v --durations=25 --capture=sys

nightly-%: .venv/ready
	@$(PYTEST) -v --durations=25

remove-machines: .venv/ready
	@$(BIN)/python tests/harness/clean_machine.py --keep-images

nightly-guests: .venv/ready
	@$(BIN)/bootstrap cluster --env local
	@UTOPIA_E2E_GUESTS=all $(MAKE) --no-print-directory guest

.venv-molecule/ready: .venv/ready molecule/requirements.lock
	@echo "preparing .venv-molecule" >&2
	@$(BIN)/python -m venv --clear .venv-molecule
	@.venv-molecule/bin/pip install --quiet --disable-pip-version-check --require-hashes -r molecule/requirements.lock
	@touch $@

molecule: .venv-molecule/ready  ## every scenario, or SCENARIO=base; MACHINES=qemu runs it on virtual machines
	@$(BIN)/python molecule/run.py $(SCENARIO)

test-box: .venv/ready  ## Vagrant and Molecule on virtual machines; slow without KVM
	@$(BIN)/python -m pytest tests --part=nightly-box -v --durations=10

kvm-access:      ## on a throwaway CI machine: let this user open /dev/kvm, if it exists
	@test ! -e /dev/kvm || sudo -n chown "$$(id -u)" /dev/kvm

bench: programs  ## what a run, a launch and a route cost
	@$(BIN)/python tests/bench/bench_cluster.py
	@$(BIN)/python tests/bench/bench_plan.py
	@$(BIN)/python tests/bench/bench_router.py
	@$(BIN)/python tests/bench/bench_registry.py
	@$(BIN)/python tests/bench/bench_scheduler.py
	@$(BIN)/python tests/bench/bench_jobs.py
	@$(BIN)/python tests/bench/bench_links.py
	@$(BIN)/python tests/bench/bench_help.py
	@$(BIN)/python tests/bench/bench_dashboard.py
	@$(BIN)/python tests/bench/bench_launch.py
	@$(BIN)/python tests/bench/bench_ssh.py
	@$(BIN)/python tests/bench/bench_logs.py
	@$(BIN)/python tests/bench/bench_certificates.py
	@$(BIN)/python tests/bench/bench_backup_memory.py
	@$(BIN)/python tests/bench/bench_archive.py
	@$(BIN)/python tests/bench/bench_restore.py

bench-nomad: .venv/ready  ## deployments and memory against Nomad, on the environment small; ARGS=--help lists options
	@$(BIN)/python tests/bench/bench_nomad.py $(ARGS)

bench-traefik: .venv/ready  ## HTTPS requests and their log against Traefik, on one host; needs root and wrk
	@$(BIN)/python tests/bench/bench_traefik.py $(ARGS)

bench-index: .venv/ready  ## the bytes of a request in the log index, against release 0.5.0; needs root
	@$(BIN)/python tests/bench/bench_index.py $(ARGS)

bench-host: .venv/ready  ## the first setup and the idle cost of one host, against release 0.6.0
	@$(BIN)/python tests/bench/bench_host.py $(ARGS)

bench-small-host: .venv/ready  ## whether a host with 2 GB gets through a setup, a deployment, an upgrade and a backup
	@$(BIN)/python tests/bench/bench_small_host.py $(ARGS)

bench-three-hosts: .venv/ready  ## how soon three hosts work again after the loss of each one
	@$(BIN)/python tests/bench/bench_three_hosts.py $(ARGS)

bench-applications: .venv/ready  ## 100 applications against 10 on one host, and a reboot
	@$(BIN)/python tests/bench/bench_applications.py $(ARGS)

bench-endurance: .venv/ready  ## 45 minutes of work on one host, without growth
	@$(BIN)/python tests/bench/bench_endurance.py $(ARGS)

.venv-ansible/ready: tests/bench/ansible_peer/requirements.lock | .venv/ready
	@echo "preparing .venv-ansible" >&2
	@$(BIN)/python -m venv --clear --without-pip .venv-ansible
	@$(BIN)/pip --python .venv-ansible install --quiet --disable-pip-version-check --require-hashes -r $<
	@touch $@

bench-ansible: .venv-ansible/ready  ## a first and a second run against Ansible with Mitogen, on machines of its own; ROUNDS=3
	@$(BIN)/python tests/bench/bench_ansible.py $(if $(ROUNDS),--rounds $(ROUNDS))

bench-roll: .venv/ready  ## a roll of 10 instances against 1, on the running cluster local
	@$(BIN)/python tests/bench/bench_roll.py

bench-database: .venv/ready  ## a first deployment with PostgreSQL against one without, on the running cluster local
	@$(BIN)/python tests/bench/bench_database.py

bench-standby: .venv/ready  ## the pause of writes in each fault, and what a standby costs, on the running cluster local
	@$(BIN)/python tests/bench/bench_standby.py $(ARGS)

bench-proof: .venv/ready  ## the CPU time of an agent's proof, on the running cluster local
	@$(BIN)/python tests/bench/bench_self_check.py

bench-node: .venv/ready  ## one setting of one agent against a second run, on the running cluster local
	@$(BIN)/python tests/bench/bench_one_node.py

bench-nodes: .venv/ready  ## the admin node's CPU time with 100 and 1,000 simulated nodes; needs root
	@$(BIN)/python tests/bench/bench_nodes.py

bench-first-run: .venv/ready  ## `make cluster` from nothing, against the last release; REMOVE=yes first removes ALL local machines and images
	@$(BIN)/python tests/bench/bench_first_run.py $(if $(filter yes,$(REMOVE)),--remove) $(if $(ROUNDS),--rounds $(ROUNDS))

bench-set: .venv/ready  ## `deploy --all` of 50 workers, against release 0.6.0; ARGS=--cluster uses the running cluster local
	@$(BIN)/python tests/bench/bench_set.py $(ARGS)

bench-flood: .venv/ready  ## the delay of a quiet application's lines beside a flood, against release 0.6.0; needs rsyslog
	@$(BIN)/python tests/bench/bench_flood.py $(ARGS)

bench-log-reading: .venv/ready  ## `logs --since` with 100,000 lines, against release 0.6.0; needs root
	@$(BIN)/python tests/bench/bench_log_reading.py $(ARGS)

bench-init: .venv/ready  ## `init` with 20,000 files, against release 0.6.0
	@$(BIN)/python tests/bench/bench_init.py $(ARGS)

bench-commands: .venv/ready  ## each command and page, on a small input and on one ten times as large; ARGS=--help lists options
	@$(BIN)/python tests/bench/bench_commands.py $(ARGS)

destroy: .venv/ready  ## remove the machines of ENV
	@$(BIN)/bootstrap destroy --env $(ENV)

clean:           ## remove what was built in this checkout
	@rm -rf .venv .venv-ansible .venv-docs .venv-molecule build dist .pytest_cache .mypy_cache .ruff_cache *.egg-info
	@find . -name __pycache__ -type d -prune -exec rm -rf {} +
