# Each role alone, on throwaway virtual machines. See CONTRIBUTING.md.
name: Molecule

'on':
  push: {branches: [main]}
  pull_request:

permissions: {contents: read}

concurrency:
  group: molecule-${{ github.ref }}
  cancel-in-progress: true

jobs:
  scenario:
    runs-on: ${{ vars.UTOPIA_RUNNER || 'ubuntu-24.04' }}  # CONTRIBUTING.md names the size
    timeout-minutes: 180  # a runner without KVM emulates the machines
    strategy:
      fail-fast: false
      matrix:
        scenario:
          - backup
          - base
          - console
          - edge-address
          - elasticsearch
          - ingress
          - logs
          - marathon
          - mesos-agent
          - mesos-master
          - monitoring
          - wireguard
          - zookeeper
    steps:
      - uses: actions/checkout@v5
        with: {persist-credentials: false}
      - run: sudo make molecule SCENARIO=${{ matrix.scenario }} MACHINES=qemu
      - uses: actions/upload-artifact@v6
        if: failure()
        with:
          name: molecule-${{ matrix.scenario }}
          path: build/molecule/
          retention-days: 7
