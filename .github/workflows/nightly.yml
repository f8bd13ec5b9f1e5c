# `make test-nightly` takes hours, and GitHub ends a job after six. So each part has a job. See CONTRIBUTING.md.
name: Nightly

'on':
  schedule: [{cron: '17 1 * * *'}]
  workflow_dispatch:

permissions: {contents: read}

concurrency: {group: nightly}

jobs:
  nightly:
    runs-on: ${{ vars.UTOPIA_RUNNER || 'ubuntu-24.04' }}  # CONTRIBUTING.md names the size
    timeout-minutes: 350
    strategy:
      fail-fast: false
      matrix:
        part: [release-others, release-local, nightly-services, nightly-others, nightly-local, nightly-guests]
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
          fetch-depth: 0  # the upgrades start from older commits
      - uses: mamba-org/setup-micromamba@v2  # tests install programs from conda-forge with it
        with: {init-shell: none}
      - run: sudo env "PATH=$PATH" make test-nightly PART=${{ matrix.part }}
