# For the repository with utopia.yaml: copy this file to its .github/workflows/, and set CONSOLE. See docs/develop/deploy.md.
name: Application

'on':
  pull_request:
  push: {branches: [main]}

permissions: {contents: read}

env:
  CONSOLE: https://utopia.example.com

jobs:
  validate:  # needs no secret
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v5
        with: {persist-credentials: false}
      - uses: actions/setup-python@v7
        with: {python-version: '3.14'}
      - name: Install utopia  # a console of another release redirects to its own wheel
        run: pip install "$CONSOLE/utopia-0.7.0-py3-none-any.whl"
      - run: utopia validate --all

  deploy:
    needs: validate
    if: github.event_name == 'push'
    runs-on: ubuntu-24.04
    environment: prod  # has the secret UTOPIA_TOKEN
    timeout-minutes: 60
    concurrency:
      group: deploy
      cancel-in-progress: false
    steps:
      - uses: actions/checkout@v5
        with: {persist-credentials: false}
      - uses: actions/setup-python@v7
        with: {python-version: '3.14'}
      - name: Install utopia
        run: pip install "$CONSOLE/utopia-0.7.0-py3-none-any.whl"
      - name: Build, push and deploy  # fails if the release is rolled back
        env:
          UTOPIA_TOKEN: ${{ secrets.UTOPIA_TOKEN }}
        run: utopia deploy --all -e "$CONSOLE" --tag "$GITHUB_SHA" --wait 10m
