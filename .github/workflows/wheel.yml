# For a tag: builds the wheel, tries it where there is no compiler, and attaches it to the tag's release.
name: wheel

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

env:
  # A shared runner's timings decide nothing here, so no step waits for a quiet moment.
  PRL_IGNORE_LOAD: 1
  PIP_EXTRA_INDEX_URL: ${{ vars.PIP_EXTRA_INDEX_URL || 'https://download.pytorch.org/whl/cpu' }}

jobs:
  build:
    runs-on: ubuntu-24.04
    # The oldest system that the suite supports, since a wheel needs the C library that it was built with.
    container: python:3.14-slim-bookworm
    timeout-minutes: 60
    steps:
      - run: apt-get update && apt-get install -y git ca-certificates
      - uses: actions/checkout@v7
      - name: Let the build read the commit, which records name
        run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - name: Check that the tag names the version
        run: grep -F "project(parallel_rl VERSION ${GITHUB_REF_NAME#v} " CMakeLists.txt
      - run: tools/build_wheel.sh
      - uses: actions/upload-artifact@v7
        with:
          name: wheel
          path: dist/*.whl
      - name: Keep the logs of a failure
        if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: logs
          path: |
            build*/*.log
          if-no-files-found: ignore

  try:
    needs: build
    runs-on: ubuntu-24.04
    container: python:3.14-slim-bookworm
    timeout-minutes: 15
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: wheel
      - run: |
          apt-get update && apt-get install -y --no-install-recommends openmpi-bin
          python3 -m venv rl && rl/bin/pip install ./*.whl
          rl/bin/prl advise --env CartPole-v1
          rl/bin/prl train --env gym:CartPole-v1 --preset fast --collect mpi --workers 2
          rl/bin/prl bench '^ppo/round/mpi/workers:2$'

  attach:
    needs: try
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: wheel
      - env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: |
          gh release view "$GITHUB_REF_NAME" >/dev/null || gh release create "$GITHUB_REF_NAME" --generate-notes
          gh release upload --clobber "$GITHUB_REF_NAME" ./*.whl
