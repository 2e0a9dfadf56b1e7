# Builds the image and runs its quick profile as docs/setting-up.md says. Arm is what a Mac's containers run on.
name: container

on:
  schedule:
    - cron: "23 4 * * 1"
  workflow_dispatch:
  pull_request:
    paths:
      - .dockerignore
      - .github/workflows/container.yml
      - Dockerfile
      - Makefile
      - requirements.txt
      - tools/*.sh

permissions:
  contents: read

jobs:
  quick:
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
      - run: docker build --build-arg COMMIT="$GITHUB_SHA" -t prl .
      - run: docker run --rm --user "$(id -u):$(id -g)" --shm-size 1g -v "$PWD:/work" prl
