# The rota takes many hours, and GitHub ends a job after six. So each part has a job. See CONTRIBUTING.md.
name: Nightly

'on':
  schedule: [{cron: '17 1 * * *'}]
  workflow_dispatch:

permissions: {contents: read}

concurrency: {group: nightly}

jobs:
  downloads:  # fills the cache, so that the other jobs do not all fetch the same files
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v5
        with: {persist-credentials: false}
      - uses: ./.github/actions/debian

  gate:
    needs: downloads
    runs-on: ${{ vars.UTOPIA_RUNNER || 'ubuntu-24.04' }}
    timeout-minutes: 240
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
          fetch-depth: 0  # the upgrade starts from an older commit
      - uses: ./.github/actions/debian
      - run: sudo .ci/debian make gate

  nightly:
    needs: downloads
    runs-on: ${{ vars.UTOPIA_RUNNER || 'ubuntu-24.04' }}  # CONTRIBUTING.md names the size
    timeout-minutes: 350
    strategy:
      fail-fast: false
      matrix:
        part:
          - nightly-history
          - nightly-services-console
          - nightly-services-mesos
          - nightly-services-images
          - nightly-services-backup
          - nightly-services-rest
          - nightly-local-releases
          - nightly-local-tasks
          - nightly-local-work
          - nightly-local-standby
          - nightly-local-compose
          - nightly-local-rotation
          - nightly-local-damage
          - nightly-local-faults
          - nightly-local-machines
          - nightly-local-rest
          - nightly-others-backup
          - nightly-others-own
          - nightly-others-mixed
          - nightly-others-planted
          - nightly-others-rehearsal
          - nightly-others-data
          - nightly-others-rows
          - nightly-others-pair
          - nightly-others-files
          - nightly-others-stores
          - nightly-others-power
          - nightly-others-blackout
          - nightly-others-loss
          - nightly-others-growth
          - nightly-others-moves
          - nightly-others-three
          - nightly-others-hosts
          - nightly-others-network
          - nightly-others-company
          - nightly-others-site
          - nightly-others-encryption
          - nightly-others-host
          - nightly-others-vagrant
          - nightly-upgrade-0.1.0
          - nightly-upgrade-0.2.0
          - nightly-upgrade-0.3.0
          - nightly-upgrade-0.4.0
          - nightly-upgrade-0.5.0
          - nightly-others-rest
          - nightly-molecule
          - nightly-box-vagrant
          - nightly-box-molecule
          - nightly-guests
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
          fetch-depth: 0  # the upgrades start from older commits
      - uses: ./.github/actions/debian
      - run: sudo .ci/debian make rota PART=${{ matrix.part }}
      - uses: actions/upload-artifact@v6
        if: always()
        with:
          name: ${{ matrix.part }}
          path: build/tests/
          retention-days: 7
