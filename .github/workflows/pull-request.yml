# On every pull request: the tests, the quick and the smoke profile from nothing to their reports, and whether anything has become slower or
# counts something else than the commit that it branched from. The table goes to the job's summary and, where the token may
# write (not for forks), into one comment that later pushes renew.
name: pull request

on:
  pull_request:
  # A pull request can read the caches of the default branch, but not those of other pull requests.
  push:
    branches: [main]

permissions:
  contents: read
  pull-requests: write

concurrency:
  group: ${{ github.ref }}
  cancel-in-progress: true

env:
  CCACHE_DIR: ${{ github.workspace }}/.cache/ccache
  CCACHE_MAXSIZE: 1G
  # PyTorch's build without CUDA spares a download of 2.3 GB. A variable of the repository can name another index.
  PIP_EXTRA_INDEX_URL: ${{ vars.PIP_EXTRA_INDEX_URL || 'https://download.pytorch.org/whl/cpu' }}

jobs:
  check:
    strategy:
      fail-fast: false
      matrix:
        part: [program, reports]
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - name: Check out the whole history, which the merge base is looked for in
        uses: actions/checkout@v7
        with:
          ref: ${{ github.event.pull_request.head.sha }}
          fetch-depth: 0

      - name: Keep what was compiled
        uses: actions/cache@v6
        with:
          path: .cache/ccache
          key: ccache-${{ matrix.part }}-${{ github.sha }}
          restore-keys: |
            ccache-${{ matrix.part }}-
            ccache-

      # actions/cache would save nothing after a failed step.
      - name: Restore the list of files that have passed clang-tidy
        uses: actions/cache/restore@v6
        with:
          path: ~/.cache/prl
          key: clang-tidy-${{ github.sha }}
          restore-keys: clang-tidy-

      - name: Allow the network namespaces that keep Ray on loopback
        run: |
          sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
          tools/system_packages.sh build/setup.log isolation

      - name: Run this part of the checks
        env:
          PART: ${{ matrix.part }}
        run: .ci/run "$PART"

      - name: Keep the list of files that have passed clang-tidy
        if: ${{ !cancelled() && matrix.part == 'program' }}
        uses: actions/cache/save@v6
        with:
          path: ~/.cache/prl
          key: clang-tidy-${{ github.sha }}

      - name: Add the stored reports to the manual
        if: ${{ !cancelled() && matrix.part == 'reports' }}
        run: make docs REPORTS=1

      - name: Keep the manual
        if: ${{ !cancelled() }}
        uses: actions/upload-artifact@v7
        with:
          name: manual
          path: build/site/
          if-no-files-found: ignore

      - name: Keep the report
        if: always()
        uses: actions/upload-artifact@v7
        with:
          name: smoke
          path: results/smoke/report.html
          if-no-files-found: ignore

  # Without a compiler cache, as a newcomer runs it. The packed run can be added to results/machines/.
  quick:
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7

      - name: Reproduce the quick profile
        run: make reproduce PROFILE=quick

      - name: Keep the packed run and its page
        if: always()
        uses: actions/upload-artifact@v7
        with:
          name: quick-${{ matrix.runner }}
          path: |
            results/quick/packed.tar.xz
            results/quick/report.html
            results/quick/grid.html
          if-no-files-found: ignore

  # On a machine of its own, so that it neither waits for the tests nor inherits what they leave running.
  regress:
    if: github.event_name == 'pull_request'
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - name: Check out the whole history, which the merge base is looked for in
        uses: actions/checkout@v7
        with:
          ref: ${{ github.event.pull_request.head.sha }}
          fetch-depth: 0

      - name: Keep what was compiled
        uses: actions/cache@v6
        with:
          path: .cache/ccache
          key: ccache-regress-${{ github.sha }}
          restore-keys: ccache-

      - name: Install Valgrind, which counts instructions on a runner without counters
        run: tools/system_packages.sh build/setup.log regress

      # Not through make, which turns every failure into the same status: 1 is a regression, 2 that it could not be run.
      - name: Compare with the merge base
        env:
          BASE_BRANCH: origin/${{ github.base_ref }}
        run: |
          make build
          .venv/bin/python -m benchmarks.regress --base "$(git merge-base HEAD "$BASE_BRANCH")"

      - name: Show the table
        if: always()
        run: |
          if [ ! -f results/regress/report.md ]; then
            mkdir -p results/regress
            echo 'The comparison with the merge base could not be run; its step says why.' >results/regress/report.md
          fi
          cat results/regress/report.md >>"$GITHUB_STEP_SUMMARY"

      - name: Post the table
        if: always() && github.event.pull_request.head.repo.full_name == github.repository
        env:
          GH_TOKEN: ${{ github.token }}
          NUMBER: ${{ github.event.pull_request.number }}
        run: |
          gh pr comment "$NUMBER" --edit-last --body-file results/regress/report.md ||
            gh pr comment "$NUMBER" --body-file results/regress/report.md

      - name: Keep samples and report
        if: always()
        uses: actions/upload-artifact@v7
        with:
          name: results
          path: results/regress/
          if-no-files-found: ignore

  conda-forge:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0

      - uses: actions/cache@v6
        with:
          path: .cache/ccache
          key: conda-ccache-${{ github.sha }}
          restore-keys: conda-ccache-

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

  # Real Arm cores reorder memory accesses, which no emulation on x86 shows.
  arm:
    runs-on: ubuntu-24.04-arm
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0

      - uses: actions/cache@v6
        with:
          path: .cache/ccache
          key: arm-ccache-${{ github.sha }}
          restore-keys: arm-ccache-

      - name: Allow the network namespaces that keep Ray on loopback
        run: |
          sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
          tools/system_packages.sh build/setup.log isolation

      - run: make test ALL=1
