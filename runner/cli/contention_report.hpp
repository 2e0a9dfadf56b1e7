// Says in a run's summary and record how much of its time other programs have taken.
#pragma once

#include <string>

#include "parallel/host/contention.hpp"
#include "runner/io/run_record.hpp"

namespace prl {

class ContentionReport {
 public:
  explicit ContentionReport(const RunConfiguration& configuration);
  // `could_adapt` says whether the run's algorithm would take --workers auto.
  ContentionReport(int threads, bool uses_mpi, bool could_adapt = false);

  // Worker 0 calls this often while the workers are alive.
  void read_if_due();

  const Contention& total() const { return watch_.total(); }
  // Workers whose steps block need no cores of their own, so fewer of them would only be slower.
  void advise_no_fewer_threads();

  void add_to(Json& record) const;
  void print() const;

 private:
  // A sentence on the loss, or '' if it was small.
  std::string finding() const;

  ContentionWatch watch_;
  std::string remedy_;
  bool waits_for_slowest_ = false;  // of several synchronous threads
};

}  // namespace prl
