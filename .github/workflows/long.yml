# SPDX-License-Identifier: GPL-2.0-or-later
# Each night, another part of the long tests.
# This workflow has not run yet; see "Hosted CI" in CONTRIBUTING.md.
name: long
on:
  schedule:
    - cron: "17 1 * * *"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  long:
    uses: ./.github/workflows/lab.yml
    with:
      # The first command builds regha and the servers that ship.
      commands: |
        REGHA_GARAGE=crate REGHA_DISTRIBUTION=package tests/check
        tests/lab/long --part "$((GITHUB_RUN_NUMBER % 21 + 1))/21"
