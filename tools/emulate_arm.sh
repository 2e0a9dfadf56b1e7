#!/usr/bin/env bash
# Tries the suite for aarch64 on an x86 machine with Debian: cross-compiles it into build-arm/, and runs the tests of the
# numerics, learners and transports, and a short training in each CPU mode, under qemu-user.
#
# usage: make prl && tools/emulate_arm.sh        needs the packages g++-aarch64-linux-gnu and qemu-user
#
# The trainings must end with the digest of build/prl. Emulation says nothing of speed, and hides weak memory ordering.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."
build=$PWD/build-arm
root=$build/root
libraries=$root/usr/lib/aarch64-linux-gnu

for tool in aarch64-linux-gnu-g++ qemu-aarch64; do
  command -v $tool >/dev/null || { echo "$tool is missing: apt-get install g++-aarch64-linux-gnu qemu-user" >&2; exit 1; }
done

# Debian's packages for arm64 are unpacked into a folder, so nothing on this system changes.
if [[ ! -e $root/complete ]]; then
  mkdir -p "$build"/apt/{lists,archives}/partial "$root"
  apt=(apt-get -qq -y -o APT::Architecture=arm64 -o APT::Architectures=arm64 -o "Dir::State::Lists=$build/apt/lists"
    -o Dir::State::status=/dev/null -o "Dir::Cache=$build/apt" -o Debug::NoLocking=1 -o "APT::Sandbox::User=$(id -un)")
  "${apt[@]}" update
  "${apt[@]}" install --download-only --no-install-recommends libc6-dev libopenmpi-dev libtbb-dev libhwloc-dev \
    libbenchmark-dev catch2 nlohmann-json3-dev libcli11-dev libtomlplusplus-dev libfmt-dev zlib1g-dev
  for package in "$build"/apt/archives/*.deb; do dpkg-deb --extract "$package" "$root"; done
  find "$root" -lname '/*' -print0 | while read -rd '' link; do ln -sfnr "$root$(readlink "$link")" "$link"; done
  touch "$root/complete"
fi

# LibTorch is the one for x86, so what needs its library is left out.
PKG_CONFIG_LIBDIR=$libraries/pkgconfig PKG_CONFIG_SYSROOT_DIR=$root cmake -S . -B "$build" -G Ninja \
  -DCMAKE_SYSTEM_NAME=Linux -DCMAKE_SYSTEM_PROCESSOR=aarch64 -DCMAKE_SYSROOT="$root" -DPRL_NATIVE=OFF -DPRL_CUDA=OFF \
  -DCMAKE_C_COMPILER=aarch64-linux-gnu-gcc -DCMAKE_CXX_COMPILER=aarch64-linux-gnu-g++ \
  -DCMAKE_FIND_ROOT_PATH_MODE_PROGRAM=NEVER -DCMAKE_CROSSCOMPILING_EMULATOR="qemu-aarch64;-L;$root" \
  -DCMAKE_EXE_LINKER_FLAGS="-Wl,-rpath-link,$libraries:$root/lib/aarch64-linux-gnu" \
  -DMPI_C_HEADER_DIR="$libraries/openmpi/include" -DMPI_C_LIB_NAMES=mpi -DMPI_mpi_LIBRARY="$libraries/openmpi/lib/libmpi.so" \
  -DPython3_EXECUTABLE="$PWD/.venv/bin/python" >"$build/configure.log"
mapfile -t programs < <(
  find tests/core tests/algorithms tests/parallel/transport -name '*_test.cpp' ! -name 'mpi_*' ! -name 'torch_*' -printf '%f\n' |
    grep -E '^(parallel_|float_math|matrix|transpose|random|policy_kernel|flat_network|adam)|_learner_' | sed 's/\.cpp$//'
)
ninja -C "$build" prl "${programs[@]}"

arm=(qemu-aarch64 -L "$root")
for program in "${programs[@]}"; do
  echo "== $program"
  "${arm[@]}" "$build/tests/$program" '~[libtorch]'
done

digest() { # COMMAND...
  "$@" --progress none --record "$build/record.json" >/dev/null
  .venv/bin/python -c 'import json, sys; print(json.load(sys.stdin)["parameters_digest"])' <"$build/record.json"
}
for work in "--env Pendulum-v1 --preset fast" "--env CartPole-v1 --algorithm vtrace --normalise-observations true"; do
  read -ra train <<<"train $work --shards 2 --rounds 3"
  expected=$(digest build/prl "${train[@]}")
  for mode in serial {threads,processes,mpi}" --workers 2 --agreement "{none,all-reduce}; do
    launcher=()
    [[ $mode != mpi* ]] || launcher=(mpirun --allow-run-as-root --oversubscribe -n 2)
    read -ra options <<<"--collect $mode"
    seen=$(digest "${launcher[@]}" "${arm[@]}" "$build/prl" "${train[@]}" "${options[@]}")
    echo "$work --collect $mode: $seen, on x86 $expected"
    [[ $seen == "$expected" ]]
  done
done
