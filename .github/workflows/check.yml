# SPDX-License-Identifier: GPL-2.0-or-later
# The full check. Without a cache, it also compiles Garage, MinIO and Distribution 3.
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
  check:
    runs-on: ubuntu-24.04
    timeout-minutes: 240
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
      - run: .ci/run
