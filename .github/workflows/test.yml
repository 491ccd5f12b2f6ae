# Checks each change. The slowest tier runs at night, and before a release.
name: test
on:
  push:
    branches: [main]
  pull_request:
permissions:
  contents: read
jobs:
  checks:
    uses: ./.github/workflows/checks.yml
    with:
      tiers: quick data full
