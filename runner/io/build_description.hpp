// The commit, compiler and libraries that this program was built with.
#pragma once

namespace prl {

struct BuildDescription {
  const char* commit;
  const char* source_digest;
  const char* compiler;
  const char* flags;
  const char* type;
  const char* torch_version;  // Empty in a build without LibTorch.
  const char* tbb_version;
  const char* mpi_version;
};

BuildDescription describe_build();

}  // namespace prl
