# SPDX-License-Identifier: GPL-2.0-or-later
# Runs the commands of another workflow as root, in a container that can boot the lab's machines.
# This workflow has not run yet; see "Hosted CI" in CONTRIBUTING.md.
name: lab
on:
  workflow_call:
    inputs:
      commands:
        type: string
        required: true
      artifact:
        description: A directory that is kept if the commands succeed
        type: string
        default: ""
permissions:
  contents: read
jobs:
  lab:
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    container:
      image: debian:12
      # The options of "Other systems" in tests/README.md. The runner's first process reaps no orphans, so --init is added.
      options: --privileged --cgroupns=host --tmpfs /run --shm-size=8g -v /dev:/dev --init
    steps:
      - run: apt-get update -q && apt-get install -qy --no-install-recommends git ca-certificates zstd
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # The upgrade tests build earlier releases.
      - name: Trust the checkout, which belongs to the runner's user
        run: git config --system safe.directory '*'
      - name: Let ordinary users create namespaces, as Debian does
        run: |
          switch=/proc/sys/kernel/apparmor_restrict_unprivileged_userns
          if [ -e $switch ]; then echo 0 >$switch; fi
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
          generate-run-shell: false
      - run: tests/bootstrap
      # Nothing removes outdated builds from the cache, so each month begins with an empty one.
      - id: month
        run: echo "key=lab-$(date +%Y-%m)" >>"$GITHUB_OUTPUT"
      - id: cache
        uses: actions/cache/restore@v4
        with:
          path: /var/cache/regha-lab
          key: ${{ steps.month.outputs.key }}-${{ github.run_id }}-${{ github.run_attempt }}
          restore-keys: ${{ steps.month.outputs.key }}-
      - run: ${{ inputs.commands }}
      - if: ${{ inputs.artifact }}
        uses: actions/upload-artifact@v4
        with:
          name: ${{ inputs.artifact }}
          path: ${{ inputs.artifact }}
          if-no-files-found: error
      - if: ${{ failure() }}
        uses: actions/upload-artifact@v4
        with:
          name: whole-system
          path: build/whole-system
          if-no-files-found: ignore
      # The builds are also good after a failed test. Every branch can read the cache of main.
      - if: ${{ !cancelled() && steps.cache.outcome == 'success' && github.ref == 'refs/heads/main' }}
        uses: actions/cache/save@v4
        with:
          path: /var/cache/regha-lab
          key: ${{ steps.cache.outputs.cache-primary-key }}
