#!/usr/bin/env bash
# The first run on a GPU. It checks the GPU's results against the CPU's, times the kernels, runs the study `gpu`, and
# packs all three into DIR/gpu/packed.tar.xz to send in. It sets up and builds what it needs, as make does.
#
# usage: experiments/gpu.sh [DIR]     The default DIR is results.
#
#   GPU_SECONDS=N     the time limit of each of the three parts [600]
#   GPU_PROFILE=NAME  the study's profile [default]
#
# The exit status is 1 if a part fails or does not finish. The other parts still run, and are packed.
set -euo pipefail
cd "$(dirname "$0")/.."
case ${1:-} in
  -h | --help) exec sed -n '2,/^set /s/^# \{0,1\}//p' experiments/gpu.sh ;;
esac
output=${1:-results}/gpu
seconds=${GPU_SECONDS:-600}
python=.venv/bin/python

if ! [[ $seconds =~ ^[1-9][0-9]{0,6}$ ]]; then
  echo "gpu.sh: GPU_SECONDS cannot be '$seconds': give a whole number of seconds" >&2
  exit 1
fi
if ! nvidia-smi -L >/dev/null 2>&1; then
  echo "gpu.sh: not run: nvidia-smi shows no GPU"
  exit 0
fi
make bench-programs PROGRAMS="prl_torch_library core_distance gpu_tests gpu_launches"

scratch=$(mktemp -d)
status=0
part() { # NAME COMMAND...
  timeout --foreground --signal INT --kill-after 30 "$seconds" "${@:2}" && return
  echo "gpu.sh: $1 ended with status $?; 124 stands for the time limit GPU_SECONDS" >&2
  return 1
}
pack() {
  "$python" -m experiments.programs.pack_gpu_run --output="$output" --checks="$scratch/checks.txt" \
    --timings="$scratch/gpu_launches.json" || status=1
  rm -r "$scratch"
  exit "$status"
}
trap pack EXIT
trap 'status=130; exit' INT TERM HUP

part "the checks" build/tests/gpu_tests 2>&1 | tee "$scratch/checks.txt" || status=1
part "the kernels' timings" "$python" -m benchmarks.run_all --filter='^gpu/.*:[0-9]+$' --output="$scratch" || status=1
part "the study" build/prl reproduce --only gpu --profile "${GPU_PROFILE:-default}" --output="$output" || status=1
