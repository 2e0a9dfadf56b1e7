// What a thread that yields whenever it may gives away, on a scripted clock.
#include "parallel/transport/yield_backoff.hpp"
#include "tests/support/catch2.hpp"

using namespace prl;

TEST_CASE("a busy neighbour gets few time slices, and yields resume when it has gone") {
  constexpr double kSliceSeconds = 0.003;
  YieldBackoff backoff;
  double now = 100.0;
  double lost = 0.0;
  while (now < 110.0) {
    now += 1e-4;
    if (!backoff.allows_yield(now)) continue;
    backoff.add_yield(now, now + kSliceSeconds);
    now += kSliceSeconds;
    lost += kSliceSeconds;
  }
  CHECK(lost < 0.1);

  backoff.add_yield(111.0, 111.0 + 1e-6);
  CHECK(backoff.allows_yield(111.0 + 2e-6));
  // A single disturbance is soon forgotten.
  backoff.add_yield(120.0, 120.0 + kSliceSeconds);
  CHECK(backoff.allows_yield(120.01));
}

TEST_CASE("yields go on beside a neighbour that mostly gives the core back") {
  for (const double usual_seconds : {1e-6, 50e-6}) {
    YieldBackoff backoff;
    for (int yield = 0; yield < 100; ++yield) backoff.add_yield(1.0, 1.0 + usual_seconds);
    backoff.add_yield(2.0, 2.003);
    CHECK(backoff.allows_yield(2.004) == (usual_seconds > 1e-6));
  }
}
