#!/usr/bin/env bash
# Runs the tests under the sanitizers. Any report fails.
#
# usage: tools/sanitize.sh [asan-ubsan] [tsan]     default: both
#
# Each preset runs the Catch2 and MPI tests of the code that shares memory, then the tests of the program that start every
# parallel mode. `make test ALL=1 PRESET=...` runs all tests, which takes hours.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

mapfile -t programs < <(find tests/parallel tests/runner -name '*_test.cpp' -printf '%f\n' | sed 's/\.cpp$//')
names=$(IFS='|' && echo "${programs[*]}")
jobs=${JOBS:-$(tools/jobs.sh)}
(($#)) || set -- asan-ubsan tsan
export UBSAN_OPTIONS=halt_on_error=1:print_stacktrace=1
export TSAN_OPTIONS="halt_on_error=1:suppressions='$PWD/tools/tsan_suppressions.txt'"
export OMPI_MCA_btl_vader_single_copy_mechanism=none

for preset; do
  make prl PRESET="$preset"
  ninja -C "build-$preset" -j "$jobs" "${programs[@]}"
  ctest --preset "$preset" --parallel "$jobs" --tests-regex "^($names)(_[0-9])?\$"
  PRL_BUILD_DIR=build-$preset .venv/bin/python -m pytest -q -p no:cacheprovider -n "$jobs" \
    tests/cli/modes/test_same_bits.py tests/cli/modes/test_divided_updates.py tests/cli/modes/test_round_robin.py
done
