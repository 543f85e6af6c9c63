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
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    container:
      image: debian:12
      # The tests create namespaces, cgroups and loop devices.
      options: --privileged --init --cgroupns=host --volume /dev:/dev
    steps:
      - run: apt-get update -q && apt-get install -qy --no-install-recommends git ca-certificates
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # The upgrade tests build earlier releases.
      - run: git config --system safe.directory "$PWD"
      - run: tests/bootstrap && REGHA_DISTRIBUTION=package tests/check # This builds regha and its servers.
      - run: tests/lab/long --part "$((GITHUB_RUN_NUMBER % 21 + 1))/21"
