#!/usr/bin/env bash
# The first run on a GPU. It builds the kernels, checks their results against the CPU's, times them beside all of the
# machine's cores, and packs the result to send in. Where build/prl has a GPU, it runs the study `gpu` too.
#
# usage: experiments/gpu.sh [DIR]
#
# The figures are in DIR/gpu_kernels.json, in the form of Google Benchmark's documents. The default DIR is
# results/default/records, where `make plots` reads them. The packed result is DIR/gpu/packed.tar.xz, or by default
# results/gpu/packed.tar.xz. Both are rewritten after every row, so a run that is cut off keeps what it has finished.
#
#   GPU_SECONDS=N     the time limit of each part: the kernels, LibTorch's learner and the study [600]
#   GPU_KERNELS=host  the CPU takes the device's place, which only tries the script
#   GPU_PROFILE=NAME  the study's profile [default]
#   PRL_PROGRAM=FILE  the program that runs the study; empty leaves the study out [build/prl]
#   PYTHON=PROGRAM    if it has a torch for CUDA, LibTorch's learners are checked and timed too [python3, then that of .venv]
#   CUDACXX, CXX, CMAKE_ARGS, JOBS   as for make
#
# It needs GCC 11, CMake 3.25, Ninja or make, and python3, but no other package of the suite. The kernels also need nvcc 12.
# If they do not build, it checks only LibTorch's learners. Without a device it prints 'not run: no CUDA device'.
# The exit status is 1 if a check fails, or if the first part or the study does not finish.
set -euo pipefail
cd "$(dirname "$0")/.."
build="build-kernels"
place=${GPU_KERNELS:-}
seconds=${GPU_SECONDS:-600}
jobs=${JOBS:-$(tools/jobs.sh)}
python=${PYTHON:-python3}
prl=${PRL_PROGRAM-build/prl}

stop() {
  echo "gpu.sh: $1" >&2
  exit 1
}

case ${1:-} in
  -h | --help)
    sed -n '2,/^set /s/^# \{0,1\}//p' experiments/gpu.sh
    exit 0
    ;;
esac
if [ -n "${1:-}" ]; then
  results=$1
  output=$1/gpu
elif [ "$place" = host ]; then
  results=$build
  output=$build/gpu
else
  results=results/default/records
  output=results/gpu
fi

[[ $place =~ ^(host)?$ ]] || stop "GPU_KERNELS cannot be '$place': give host, or leave it unset"
[[ $seconds =~ ^[1-9][0-9]{0,6}$ ]] || stop "GPU_SECONDS cannot be '$seconds': give a whole number of seconds"
[[ $jobs =~ ^[1-9][0-9]*$ ]] || stop "JOBS cannot be '$jobs': give a whole number from 1"
command -v cmake >/dev/null || stop "cmake is missing: install CMake 3.25 or later"
command -v "$python" >/dev/null || stop "$python is missing: install Python 3"
cuda=ON
why_no_kernels=
if [ -z "$(tools/find_nvcc.sh)" ]; then
  [ "$place" = host ] || why_no_kernels="nvcc is missing: install a CUDA toolkit of version 12 or later, or set CUDACXX to its nvcc"
  cuda=OFF
fi

newest=$(nvidia-smi --query-gpu=compute_cap --format=csv,noheader 2>/dev/null | grep -E '^[0-9]+\.[0-9]$' | sort -V | tail -n 1 || true)
if [ "$place" != host ] && [ -n "$newest" ] && [ "${newest/./}" -lt 75 ]; then
  cuda=OFF
  why_no_kernels="this machine's GPU has compute capability $newest, and the kernels need 7.5 or later"
fi

# Prints the folder of a Python's torch if that computes on the GPU, and the flag for the ABI of its std::string.
torch_of() {
  "$1" - "$place" 2>/dev/null <<'END' || true
import sys, torch
if sys.argv[1] == "host" or torch.cuda.is_available():
    print(torch.__path__[0], f"-D_GLIBCXX_USE_CXX11_ABI={int(torch.compiled_with_cxx11_abi())}")
END
}
torch=$(torch_of "$python")
if [ -z "$torch" ] && [ -z "${PYTHON:-}" ]; then
  torch=$(torch_of .venv/bin/python)
fi

first_program=gpu_kernels
parts=(--kernels "$build/gpu_kernels")
omit_kernels() { # REASON
  [ -n "$torch" ] || stop "$1. LibTorch's learners need no kernels, but a torch that computes on the GPU (docs/setting-up.md)"
  echo "gpu.sh: left out: the kernels and their study, as $1" >&2
  cuda=OFF
  first_program=gpu_learning
  parts=()
  prl=
}
[ -z "$why_no_kernels" ] || omit_kernels "$why_no_kernels"

generator='Unix Makefiles'
go_on=(-k)
if command -v ninja >/dev/null; then
  generator=Ninja
  go_on=(-k 0)
fi

mkdir -p "$build" "$results"
rm -f "$build/gpu_learning"
read -ra further_arguments <<<"${CMAKE_ARGS:-}"

# Sets `fault` to the reason if the first program could not be built.
configure_and_build() {
  fault=
  echo "gpu.sh: configuring $build"
  if ! cmake --fresh -S . -B "$build" -G "$generator" -DCMAKE_BUILD_TYPE=Release -DPRL_ONLY_KERNELS=ON -DPRL_CUDA="$cuda" \
    -DPRL_TORCH_PACKAGE="${torch% *}" -DCMAKE_CXX_FLAGS="${torch##* }" -DCMAKE_CUDA_FLAGS="${torch##* }" \
    "${further_arguments[@]}" >"$build/configure.log" 2>&1; then
    grep -A 40 'CMake Error' "$build/configure.log" >&2 || tail -n 20 "$build/configure.log" >&2
    fault="the build could not be configured"
    return
  fi
  grep 'GPU kernels:' "$build/configure.log" || true

  # All targets are built together, since one file of kernels takes longest. A failure of LibTorch's learner does not stop the kernels.
  echo "gpu.sh: building with $jobs jobs, which takes some minutes"
  cmake --build "$build" --parallel "$jobs" -- "${go_on[@]}" 2>&1 | tee "$build/build.log" || true
  if ! cmake --build "$build" --parallel "$jobs" --target "$first_program" >>"$build/build.log" 2>&1; then
    tail -n 20 "$build/build.log" >&2
    fault="the build failed"
  fi
}

configure_and_build
if [ -n "$fault" ] && [ "$cuda" = ON ] && [ "$place" != host ]; then
  omit_kernels "$fault with this nvcc, for the reason above"
  configure_and_build
fi
[ -z "$fault" ] || stop "$fault"

if [ -z "$torch" ]; then
  echo "gpu.sh: left out: LibTorch's learner, as $python has no torch that computes on the GPU" >&2
elif [ ! -x "$build/gpu_learning" ]; then
  echo "gpu.sh: left out: LibTorch's learner, which did not build; $build/build.log says why" >&2
else
  parts+=(--learner "$build/gpu_learning")
fi
if [ "$place" = host ]; then
  parts+=(--host)
elif [ -x "$prl" ] && [ -x .venv/bin/python ]; then
  parts+=(--prl "$prl" --profile "${GPU_PROFILE:-default}")
  # The study needs the suite's packages.
  python=.venv/bin/python
elif [ -n "$prl" ]; then
  echo "gpu.sh: left out: the study of whole trainings, which needs $prl and .venv from 'make prl'" >&2
fi

commit=$(git describe --always --dirty --exclude '*' 2>/dev/null || echo unknown)
export PYTHONPATH="$PWD/python${PYTHONPATH:+:$PYTHONPATH}"
exec "$python" -u -m prl.study.running.gpu_parts "${parts[@]}" --seconds "$seconds" --commit "$commit" \
  --results="$results" --output="$output"
