# The quick profile, the MPI tests and the MPI benchmarks under MPICH: weekly, and when code that uses MPI changes.
name: mpich

on:
  schedule:
    - cron: "3 4 * * 1"
  workflow_dispatch:
  pull_request:
    paths:
      - "**/mpi*"
      - "**/mpi/**"
      - environment.yml
      - python/prl/study/machine/hosts.py
      - python/prl/launcher.py

permissions:
  contents: read

env:
  # A shared runner's timings decide nothing here, so no step waits for a quiet moment.
  PRL_IGNORE_LOAD: 1
  PIP_EXTRA_INDEX_URL: ${{ vars.PIP_EXTRA_INDEX_URL || 'https://download.pytorch.org/whl/cpu' }}
  # conda-forge's MPICH uses UCX, which aborts MPI_Init on runners with Azure's MANA adapter. The other workflows must
  # not set this, since prl drops its defaults for Open MPI if any UCX_ variable is set.
  UCX_TLS: self,sm,tcp

defaults:
  run:
    shell: bash -el {0}

jobs:
  conda-forge:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v7

      - run: sed 's/- openmpi.*/- mpich/' environment.yml >"$RUNNER_TEMP/mpich.yml"

      - uses: mamba-org/setup-micromamba@v3
        with:
          environment-file: ${{ runner.temp }}/mpich.yml

      - name: Choose MPICH, and allow the namespaces of the test with two hosts
        run: |
          echo "CMAKE_ARGS=$CMAKE_ARGS -DMPI_HOME=$CONDA_PREFIX" >>"$GITHUB_ENV"
          sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0

      - name: Reproduce the quick profile
        run: |
          make reproduce PROFILE=quick
          build/prl list --json | grep '"MPICH"'

      - name: Test
        run: |
          make build
          ctest --preset release -R '^mpi_'
          .venv/bin/python -m pytest -n 2 -k 'mpi or rank or launcher or real_hosts' tests/cli tests/experiments

      - name: Run the benchmarks of two ranks
        run: make bench FILTER='/mpi.*(workers|members|ranks):2\b'

      - name: Keep the logs of a failure
        if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: logs
          path: |
            build*/*.log
          if-no-files-found: ignore
