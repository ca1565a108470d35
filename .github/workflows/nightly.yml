name: nightly

on:
  schedule:
    - cron: "17 1 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  all:
    strategy:
      fail-fast: false
      matrix:
        shard: [1, 2, 3, 4]
    uses: ./.github/workflows/suites.yml
    with:
      options: --all --fresh --shard ${{ matrix.shard }}/4
      minutes: 150
      label: shard-${{ matrix.shard }}
