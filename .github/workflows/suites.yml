# One form of `npm test` as root, for the other workflows. See docs/testing.md.
name: suites

on:
  workflow_call:
    inputs:
      options:
        description: The options of npm test
        type: string
        required: true
      minutes:
        description: The time limit of the job
        type: number
        required: true
      label:
        description: Keeps apart the records and logs of the jobs of one run
        type: string
        default: whole

permissions:
  contents: read

jobs:
  suites:
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ inputs.minutes }}
    env:
      OAAS_CACHE_DIR: /tmp/oaas-cache
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - uses: actions/setup-python@v7
        with:
          python-version-file: .python-version
      - uses: actions/setup-go@v7
        with:
          go-version: stable
          cache: false
      - uses: mamba-org/setup-micromamba@v3
      - name: Cache the programs of the cluster
        uses: actions/cache@v6
        with:
          path: ${{ env.OAAS_CACHE_DIR }}/bin
          key: programs-${{ hashFiles('hack/cluster/versions.ts', 'hack/cluster/build/**', 'controllers/runtime/testing/api-server/releases.ts') }}
      - name: Restore the record of passes
        id: record
        uses: actions/cache/restore@v6
        with:
          path: ${{ env.OAAS_CACHE_DIR }}/test-record
          key: record-${{ github.run_id }}-${{ github.run_attempt }}-${{ inputs.label }}
          restore-keys: record-
      - name: Let the nodes and pods of local clusters reach each other
        run: |
          sudo modprobe br_netfilter
          sudo iptables -I FORWARD -i oaas+ -o oaas+ -j ACCEPT
      - name: Test
        env:
          OPTIONS: ${{ inputs.options }}
          OAAS_E2E_SINCE: ${{ github.event.pull_request.base.sha }}
        run: |
          read -ra options <<< "$OPTIONS"
          sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
          sudo --preserve-env env "PATH=$PATH" npm test -- "${options[@]}"
      - name: Make the caches and logs readable
        if: always()
        run: sudo chown -R "$USER" "$OAAS_CACHE_DIR" .
      - name: Save the record, also after a failure
        if: always()
        uses: actions/cache/save@v6
        with:
          path: ${{ env.OAAS_CACHE_DIR }}/test-record
          key: ${{ steps.record.outputs.cache-primary-key }}
      - uses: actions/upload-artifact@v7
        if: failure()
        with:
          name: logs-${{ inputs.label }}
          path: .build/logs
          include-hidden-files: true
