# Weekly: the lock-free queues and shared buffers under ASan, UBSan and TSan. Too slow for every pull request.
name: sanitizers

on:
  schedule:
    - cron: "17 3 * * 1"
  workflow_dispatch:

permissions:
  contents: read

env:
  PIP_EXTRA_INDEX_URL: ${{ vars.PIP_EXTRA_INDEX_URL || 'https://download.pytorch.org/whl/cpu' }}

jobs:
  sanitize:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        preset: [asan-ubsan, tsan]
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-python@v7
        with:
          python-version-file: .python-version
      - name: Randomise addresses no more than the sanitizers can map
        run: sudo sysctl vm.mmap_rnd_bits=28
      - run: tools/sanitize.sh ${{ matrix.preset }}
      - name: Keep the logs of a failure
        if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: logs-${{ matrix.preset }}
          path: |
            build*/*.log
          if-no-files-found: ignore
