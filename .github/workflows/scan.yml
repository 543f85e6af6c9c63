# SPDX-License-Identifier: GPL-2.0-or-later
# Fails if the latest release has a component with an advisory that SECURITY.md does not assess.
# This workflow has not run yet; see "Hosted CI" in CONTRIBUTING.md.
name: scan
on:
  schedule:
    - cron: "43 5 * * *"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  scan:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v4
      - uses: mamba-org/setup-micromamba@v2
        with:
          environment-name: scan
          create-args: trivy=0.70.0
      - run: gh release download --pattern inventory_amd64.cdx.json
        env:
          GH_TOKEN: ${{ github.token }}
      - name: List the assessed advisories
        run: cut -s -d '|' -f 2 SECURITY.md | grep -Eo '(CVE|GHSA|GO|RUSTSEC)-[a-z0-9-]+' >assessed || true
      - name: Scan the libraries, and then the modules and crates
        run: |
          status=0
          trivy sbom --exit-code 1 --ignorefile assessed --pkg-types os --ignore-unfixed inventory_*.json || status=1
          trivy sbom --exit-code 1 --ignorefile assessed --pkg-types library inventory_*.json || status=1
          exit $status
        shell: micromamba-shell {0}
