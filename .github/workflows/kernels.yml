# Builds the GPU kernels with the oldest compilers that prl accepts, nvcc 12 and GCC 11. The runner has no GPU, so the
# CPU takes the device's place in the checks.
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
    env:
      PIP_EXTRA_INDEX_URL: ${{ vars.PIP_EXTRA_INDEX_URL || 'https://download.pytorch.org/whl/cpu' }}
    steps:
      - uses: actions/checkout@v7

      - uses: actions/setup-python@v7
        with:
          python-version-file: .python-version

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
        shell: bash -el {0}
        run: |
          make bench-programs PROGRAMS="prl_torch_library gpu_tests" CMAKE_ARGS='-DPRL_CUDA_ARCHITECTURES=75\;80'
          build/tests/gpu_tests

      - name: Keep the logs of a failure
        if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: logs
          path: |
            build*/*.log
          if-no-files-found: ignore
