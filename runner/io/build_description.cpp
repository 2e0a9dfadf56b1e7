// The generated header changes with every commit. No other file of the runner includes it, so only this small one is
// compiled again.
#include "runner/io/build_description.hpp"

#include "build_info.hpp"

namespace prl {

BuildDescription describe_build() {
  return {.commit = PRL_BUILD_COMMIT,
          .source_digest = PRL_BUILD_SOURCE_DIGEST,
          .compiler = PRL_BUILD_COMPILER,
          .flags = PRL_BUILD_FLAGS,
          .type = PRL_BUILD_TYPE,
          .torch_version = PRL_BUILD_TORCH_VERSION,
          .tbb_version = PRL_BUILD_TBB_VERSION,
          .mpi_version = PRL_BUILD_MPI_VERSION};
}

}  // namespace prl
