# Builds the GPU kernels as a hosted notebook does: with nvcc 12, GCC 11 and none of the suite's other packages. The runner
# has no GPU, so the CPU takes the device's place in the checks.
name: kernels

on:
  pull_request:
  push:
    branches: [main]

permissions:
  contents: read

concurrency:
  group: kernels-${{ github.ref }}
  cancel-in-progress: true

jobs:
  nvcc-12-gcc-11:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7

      - run: sudo apt-get update && sudo apt-get install -y g++-11

      - uses: mamba-org/setup-micromamba@v3
        with:
          environment-name: cuda
          create-args: -c conda-forge cuda-version=12.4 cuda-nvcc-impl cuda-cudart-dev cuda-cudart-static

      # Capability 8.0 has tensor-core code of its own, and only machine code shows the assembler's errors.
      - name: Compile the kernels, and check their forms for the CPU
        env:
          CXX: g++-11
          CUDAHOSTCXX: g++-11
          CMAKE_ARGS: -DPRL_CUDA_ARCHITECTURES=75;80
          GPU_KERNELS: host
        shell: bash -el {0}
        run: experiments/gpu.sh

      - name: Keep the logs of a failure
        if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: logs
          path: |
            build*/*.log
          if-no-files-found: ignore
