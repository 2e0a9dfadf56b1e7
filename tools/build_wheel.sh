#!/usr/bin/env bash
# Builds a wheel that installs without a compiler, into dist/. It runs where the C library is at least this machine's.
#
# usage: [PYTHON=python3.14] tools/build_wheel.sh
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

tools=$PWD/build/wheel-tools
log=build/setup.log
mkdir -p build
tools/system_packages.sh "$log"
tools/python_environment.sh "$tools" tools/requirements-wheel.txt "$log" auditwheel

unrepaired=$(mktemp -d)
trap 'rm -rf "$unrepaired"' EXIT
"$tools/bin/python" -m pip wheel --no-deps --wheel-dir "$unrepaired" .
# Open MPI's library must be that of the user's mpirun, and it loads hwloc itself. LibTorch comes with the torch extra.
PATH=$tools/bin:$PATH auditwheel repair --wheel-dir dist \
  --exclude 'libmpi.so.*' --exclude 'libhwloc.so.*' --exclude 'libtorch*.so' --exclude 'libc10*.so' "$unrepaired"/*.whl
