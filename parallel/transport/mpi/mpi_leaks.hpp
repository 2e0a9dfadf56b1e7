// Keeps what Open MPI never frees out of the address sanitizer's report, and the suite's own leaks in it.
//
// Suppressions alone can't: MPI_Finalize unloads the modules that they would name. So leaks are looked for just before it, in
// place of the end of the process. Without the sanitizer nothing here does anything.
#pragma once

namespace prl {

// What the calling thread allocates while one exists is no leak.
class LeaksOfMpi {
 public:
  LeaksOfMpi();
  ~LeaksOfMpi();
  LeaksOfMpi(const LeaksOfMpi&) = delete;
  LeaksOfMpi& operator=(const LeaksOfMpi&) = delete;
};

// Ends the process with a report if anything has leaked so far. Nothing is looked for later.
void check_leaks_before_mpi_ends();

}  // namespace prl
