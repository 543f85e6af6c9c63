# SPDX-License-Identifier: GPL-2.0-or-later
# Builds the files of a release for amd64, and keeps them as an artifact if they serve a pull. It publishes nothing.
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
    uses: ./.github/workflows/lab.yml
    with:
      # The self-contained packages get the libraries of the container.
      commands: |
        apt-get update -q
        apt-get upgrade -qy
        etc/build-release
        REGHA_RELEASE=build-release tests/pytest tests/boot/inventory_test.py \
            tests/boot/first_pull_garage_test.py::TestBookworm
        test ! -e build-release/DO-NOT-PUBLISH
      artifact: build-release
