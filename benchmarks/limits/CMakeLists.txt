# What this machine can do, for benchmarks/limits/__main__.py: `make limits`.
prl_add_benchmark(multiply_add prl_parallel)
prl_add_benchmark(memory prl_parallel)
prl_add_benchmark(hand_over prl_parallel)
prl_add_benchmark(message_passing prl_mpi_benchmark)
prl_add_benchmark(bare_stepping prl_environment_loops)

if(PRL_WITH_TORCH)
  prl_add_benchmark(matrix_product prl_parallel prl_torch)
  target_precompile_headers(matrix_product REUSE_FROM prl_torch_library)
endif()
