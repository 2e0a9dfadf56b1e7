#include "parallel/transport/mpi/mpi_leaks.hpp"

#if defined(__SANITIZE_ADDRESS__)

#include <sanitizer/lsan_interface.h>

// Of Open MPI's own threads, and of its calls after the start. Stacks end where they enter the C library, as in vasprintf,
// which the suite does not use.
extern "C" const char* __lsan_default_suppressions() {
  return "leak:libmpi.so\nleak:libopen-pal.so\nleak:libopen-rte.so\nleak:libpmix.so\nleak:libevent\nleak:/mca_\n"
         "leak:pmix_mca_\nleak:vasprintf\n";
}
// Up to GCC 13, the leak check can misread the thread-local storage of a library that is loaded late, as LibTorch is, and crash.
extern "C" const char* __lsan_default_options() { return "print_suppressions=0:intercept_tls_get_addr=0"; }

namespace prl {

LeaksOfMpi::LeaksOfMpi() { __lsan_disable(); }
LeaksOfMpi::~LeaksOfMpi() { __lsan_enable(); }
void check_leaks_before_mpi_ends() { __lsan_do_leak_check(); }

}  // namespace prl

#else

namespace prl {

LeaksOfMpi::LeaksOfMpi() = default;
LeaksOfMpi::~LeaksOfMpi() = default;
void check_leaks_before_mpi_ends() {}

}  // namespace prl

#endif
