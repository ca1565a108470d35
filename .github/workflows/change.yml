name: change

on:
  pull_request:
  push:
    branches: [main]

permissions:
  contents: read

concurrency:
  group: change-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test:
    uses: ./.github/workflows/suites.yml
    with:
      options: --changed
      minutes: 90

  start:
    strategy:
      fail-fast: false
      matrix:
        include:
          - { os: macos-latest, option: "" }
          - { os: windows-latest, option: "" }
          - { os: ubuntu-24.04, option: --engine=kind }
    runs-on: ${{ matrix.os }}
    timeout-minutes: 30
    defaults:
      run:
        shell: bash
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      # The oldest version that the README allows.
      - uses: actions/setup-node@v7
        with:
          node-version: 20
      - run: npm start -- ${{ matrix.option }}
      - run: npm run down -- ${{ matrix.option }}
