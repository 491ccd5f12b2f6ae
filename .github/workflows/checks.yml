# Runs each check of some tiers in a job of its own.
name: checks
on:
  workflow_call:
    inputs:
      tiers:
        type: string
        required: true
permissions:
  contents: read
jobs:
  list:
    runs-on: ubuntu-latest
    outputs:
      names: ${{ steps.list.outputs.names }}
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - id: list
        run: echo "names=$(xargs .ci/run --list <<<"$TIERS" | jq -Rnc '[inputs]')" >>"$GITHUB_OUTPUT"
        env:
          TIERS: ${{ inputs.tiers }}
  check:
    needs: list
    runs-on: ubuntu-latest
    timeout-minutes: 90
    container: # Some checks install Debian's packages, and create namespaces.
      image: golang:1.27
      options: --privileged --init
    strategy:
      fail-fast: false
      matrix:
        name: ${{ fromJSON(needs.list.outputs.names) }}
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
          fetch-depth: 0 # The tests of upgrades build earlier commits.
      - run: git config --global --add safe.directory '*'
      - if: matrix.name == 'schedulers'
        uses: mamba-org/setup-micromamba@v3
      - if: matrix.name == 'templates'
        uses: dtolnay/rust-toolchain@stable
      - if: matrix.name == 'scripts'
        uses: actions/setup-node@v7
        with:
          node-version: 26
      - run: QUORUMLAB_OUTCOMES="$RUNNER_TEMP/outcomes" .ci/run ${{ matrix.name }}
      - uses: actions/upload-artifact@v7
        with:
          name: outcomes-${{ matrix.name }}
          path: ${{ runner.temp }}/outcomes
  nothing-skipped:
    if: inputs.tiers == 'all'
    needs: check
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v8
        with:
          pattern: outcomes-*
          merge-multiple: true
          path: ${{ runner.temp }}/outcomes
      - run: .ci/skips "$RUNNER_TEMP/outcomes"
