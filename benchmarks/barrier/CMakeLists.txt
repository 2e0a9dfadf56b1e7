# The program of benchmarks/targets/barrier_limit.py. It is no Google Benchmark, so it lies in a folder of its own.
add_executable(barrier_limit barrier_limit.cpp)
target_link_libraries(barrier_limit PRIVATE prl_runner)
