#!/usr/bin/env bash
# Runs Ninja. If a build fails only because of GPU kernels that nobody asked for, it warns and builds without them.
#
# usage: tools/run_ninja.sh BUILD_FOLDER [NINJA'S ARGUMENTS...]
set -uo pipefail
folder=${1:?usage: tools/run_ninja.sh BUILD_FOLDER [ARGUMENTS...]}
shift
log=$folder/without-kernels.log

has_optional_kernels() {
  grep -qsx 'PRL_CUDA:STRING=AUTO' "$folder/CMakeCache.txt" &&
    grep -qx 'PRL_CUDA_ARCHITECTURES:STRING=' "$folder/CMakeCache.txt" &&
    grep -q '^build prl_cuda:' "$folder/build.ninja"
}

# Ninja turns Ctrl-C into an ordinary failure, which must not start a second build.
trap 'exit 130' INT TERM
ninja -C "$folder" "$@"
status=$?
if ((status == 0)) || ! has_optional_kernels; then
  exit $status
fi

echo "setup: the build failed; trying it without the GPU kernels (output: $log)" >&2
# The kernels come back unless the build works without them.
trap 'cmake -DPRL_CUDA:STRING=AUTO "$folder" >>"$log" 2>&1' EXIT
if ! { cmake -DPRL_CUDA:STRING=OFF "$folder" && ninja -C "$folder" "$@"; } >"$log" 2>&1; then
  echo "setup: it fails without them too:" >&2
  tail -n 20 "$log" >&2
  exit $status
fi
trap - EXIT
echo "setup: warning: going on without the GPU kernels, since the build failed with them, as shown above" >&2
echo "setup: only --collect gpu needs them; CMAKE_ARGS=-DPRL_CUDA=ON tries again" >&2
