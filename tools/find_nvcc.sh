#!/usr/bin/env bash
# Prints the nvcc that the build takes, or nothing if there is none. CUDACXX comes first, then the PATH, and then the
# toolkit's folder, which NVIDIA's installers leave off the PATH.
if [ -n "${CUDACXX:-}" ]; then
  printf '%s\n' "$CUDACXX"
  exit 0
fi
command -v nvcc && exit 0
for toolkit in "${CUDA_PATH:-}" "${CUDA_HOME:-}" /usr/local/cuda /opt/cuda; do
  if [ -n "$toolkit" ] && [ -x "$toolkit/bin/nvcc" ]; then
    printf '%s\n' "$toolkit/bin/nvcc"
    exit 0
  fi
done
