# A tag such as v1.0.0 makes a draft of a release, once all checks have passed.
# Set Release in network/version, and date the changelog, before you tag.
name: release
on:
  push:
    tags: ["v*"]
permissions:
  contents: read
jobs:
  test:
    uses: ./.github/workflows/checks.yml
    with:
      tiers: all
  release:
    needs: test
    runs-on: ubuntu-latest
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
          fetch-depth: 0
      - uses: actions/setup-go@v7
        with:
          # The version in go.mod is only the oldest that works, and its standard library has known vulnerabilities.
          go-version: "1.27"
          check-latest: true
          cache: false
      - run: go run golang.org/x/vuln/cmd/govulncheck@latest ./...
      - run: .ci/release "$RUNNER_TEMP/release"
      - name: Check that the programs have the tag's version
        run: test -e "$RUNNER_TEMP/release/quorumlab-${GITHUB_REF_NAME#v}-linux-amd64.tar.gz"
      - run: gh release create "$GITHUB_REF_NAME" --draft --verify-tag --notes-file CHANGELOG.md "$RUNNER_TEMP"/release/*
        env:
          GH_TOKEN: ${{ github.token }}
