# The compiler and libraries from conda-forge, for a machine where you are not root. See docs/setting-up.md.
name: prl
channels:
  - conda-forge
dependencies:
  - python=3.14
  - pip
  - cxx-compiler
  - cmake
  - ninja
  - make
  - ccache
  - pkg-config
  - openmpi>=5
  - libhwloc
  - libxml2-devel  # pkg-config refuses hwloc without it
  - tbb-devel
  - benchmark
  - catch2
  - nlohmann_json
  - cli11
  - tomlplusplus
  - fmt
  - zlib
  - valgrind  # the regression check counts instructions with it
