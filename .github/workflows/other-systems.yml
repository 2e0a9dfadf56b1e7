# Weekly: all tests with conda-forge's current libraries, and on Arm. A failure here need not be a pull request's fault.
name: other systems

on:
  schedule:
    - cron: "53 2 * * 1"
  workflow_dispatch:

permissions:
  contents: read

env:
  PIP_EXTRA_INDEX_URL: ${{ vars.PIP_EXTRA_INDEX_URL || 'https://download.pytorch.org/whl/cpu' }}

jobs:
  conda-forge:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0

      - uses: mamba-org/setup-micromamba@v3
        with:
          environment-file: environment.yml

      - name: Allow the network namespaces that keep Ray on loopback
        run: |
          sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
          sudo apt-get update && sudo apt-get install -y iproute2 strace

      - name: Test against current dependencies
        shell: bash -el {0}
        run: make test ALL=1

      - name: Keep the logs of a failure
        if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: logs-conda-forge
          path: |
            build*/*.log
          if-no-files-found: ignore

  # Real Arm cores reorder memory accesses, which no emulation on x86 shows.
  arm:
    runs-on: ubuntu-24.04-arm
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0

      - uses: actions/setup-python@v7
        with:
          python-version-file: .python-version

      - name: Allow the network namespaces that keep Ray on loopback
        run: |
          sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
          tools/system_packages.sh build/setup.log isolation

      - run: make test ALL=1

      - name: Keep the logs of a failure
        if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: logs-arm
          path: |
            build*/*.log
          if-no-files-found: ignore
