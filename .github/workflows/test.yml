# Runs all checks for each change, and before a release. The last job fails if any of the others has skipped something.
name: test
on:
  push:
    branches: [main]
  pull_request:
  workflow_call:
permissions:
  contents: read
jobs:
  phases:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    container: # Some phases install Debian's packages, and create namespaces.
      image: golang:1.27
      options: --privileged --init
    strategy:
      fail-fast: false
      matrix:
        phases:
          - modules format lint tests
          - race golden
          - long
          - sweep mutants coverage check gates
          - torture foreign upgrade memory
          - browser tutorial outside templates assignments
          - etcdraft hashicorpraft schedulers
          - baddays rehearsal procedures
          - server cross rename release bench fuzz
          - commitbench pgtransfer replicabench peers
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
          fetch-depth: 0 # The tests of upgrades build earlier commits.
      - run: git config --global --add safe.directory '*'
      - if: contains(matrix.phases, 'schedulers')
        uses: mamba-org/setup-micromamba@v2
      - if: contains(matrix.phases, 'templates')
        uses: dtolnay/rust-toolchain@stable
      - run: QUORUMLAB_OUTCOMES="$RUNNER_TEMP/outcomes" .ci/run ${{ matrix.phases }}
      - uses: actions/upload-artifact@v4
        with:
          name: outcomes-${{ strategy.job-index }}
          path: ${{ runner.temp }}/outcomes
  nothing-skipped:
    needs: phases
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v5
        with:
          pattern: outcomes-*
          path: ${{ runner.temp }}/outcomes
      - run: .ci/skips "$RUNNER_TEMP"/outcomes/*/outcomes
