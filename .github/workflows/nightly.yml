# Runs all checks, and sweeps seeds that no earlier night has tried. The shrunk failures are kept as artifacts; add them to scenarios/regressions.
name: nightly
on:
  schedule:
    - cron: "41 2 * * *"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  checks:
    uses: ./.github/workflows/checks.yml
    with:
      tiers: all
  sweep:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        protocol: [twopc, threepc, paxoscommit, paxos, zab, raft, primarybackup, quorumstore, zookeeper, zookeeper-paxos, bootstrap, server]
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-go@v7
        with:
          go-version-file: go.mod
      - run: |
          first=$((GITHUB_RUN_NUMBER * 100000000))
          go run . sweep ${{ matrix.protocol }} --seeds "$first..$((first + 99999999))" --for 30m --keep-going --keep failures
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: failures-${{ matrix.protocol }}
          path: failures
