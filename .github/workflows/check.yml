# SPDX-License-Identifier: GPL-2.0-or-later
# The unit tests and linters without root, and the full check.
# This workflow has not run yet; see "Hosted CI" in CONTRIBUTING.md.
name: check
on:
  push:
    branches: [main]
  pull_request:
  workflow_dispatch:
permissions:
  contents: read
jobs:
  quick:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    container:
      image: debian:12
      options: --init
    steps:
      - run: apt-get update -q && apt-get install -qy --no-install-recommends git ca-certificates
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # The version depends on the history.
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
          generate-run-shell: false
      - run: tests/bootstrap --unit
      - run: useradd --create-home tester && chown -R tester .
      - name: Build and test as an ordinary user
        run: |
          runuser -u tester -- sh -e <<'END'
          PATH=/opt/regha-toolchain/bin:$PATH
          cmake --preset gcc
          cmake --build --preset gcc
          ctest --preset gcc -j"$(nproc)" -L unit
          tests/pytest -m unit
          END
  full:
    uses: ./.github/workflows/lab.yml
    with:
      commands: .ci/run
