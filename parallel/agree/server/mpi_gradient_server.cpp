#include "parallel/agree/server/mpi_gradient_server.hpp"

#include "core/accounting/time_account.hpp"

namespace prl {

void MpiGradientServer::take_push(int worker, const ServerCall& call) {
  const std::span<float> gradient = stepped_.gradient(0);
  receive_values(worker, gradient);
  await_arrivals();
  switch_to(TimePart::kOptimiser);
  if (const std::optional<std::uint64_t> round = gate().round_of(worker)) {
    // The step size follows the segment's number, as it does for workers in shared memory.
    stepped_.pass_to_round(segments_before_ + static_cast<long>(*round) * workers_ + worker);
  }
  stepped_.apply_gradient(range(), gradient, call.gradient_square_sum);
  stepped_.finish_update();
  if (call.segment_ends != 0) stepped_.finish_round();
  switch_to(TimePart::kTransfer);
  answer_change(worker);
}

Meeting MpiGradientMember::push(std::span<const float> gradient, double gradient_square_sum, bool segment_ends) {
  const double start_seconds = monotonic_seconds();
  const long lag = exchange({ServerRequest::kPush, segment_ends ? 1 : 0, gradient_square_sum}, gradient, {});
  ledger().add_transfer(Purpose::kGradients, monotonic_seconds() - start_seconds);
  ledger().add_message(Purpose::kGradients, gradient.size_bytes());
  count_calls();
  return {lag};
}

}  // namespace prl
