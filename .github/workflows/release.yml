# SPDX-License-Identifier: GPL-2.0-or-later
# Builds the files of a release, and keeps them as an artifact. It publishes nothing.
# This workflow has not run yet; see "Hosted CI" in CONTRIBUTING.md.
name: release
on:
  push:
    tags: ["v*"]
  workflow_dispatch:
permissions:
  contents: read
jobs:
  release:
    strategy:
      fail-fast: false
      matrix:
        include:
          - {runner: ubuntu-24.04, artifact: release-debian-12}
          - {runner: ubuntu-24.04-arm, artifact: release-debian-12-arm64}
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 180
    container:
      image: debian:12
    steps:
      # The self-contained packages get the libraries of this container.
      - run: apt-get update -q && apt-get upgrade -qy
      - run: apt-get install -qy --no-install-recommends git ca-certificates
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # The version depends on the history.
      - run: etc/build-release && test ! -e build-release/DO-NOT-PUBLISH
      - uses: actions/upload-artifact@v4
        with:
          name: ${{ matrix.artifact }}
          path: build-release
          if-no-files-found: error
