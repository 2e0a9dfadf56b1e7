#include "parallel/collect/mpi/mpi_weights.hpp"

#include "parallel/collect/mpi/mpi_messages.hpp"
#include "parallel/transport/mpi/mpi_shared_region.hpp"

namespace prl {

MpiWeights::MpiWeights(const CollectionPlan& plan, const MpiSession& session)
    : session_(session), sent_to_(static_cast<std::size_t>(session.size()), 1) {
  if (plan.broadcast == Broadcast::kToHosts) {
    share_on_host(plan.parameter_count);
  } else {
    own_ = HugePageArray<float>(plan.parameter_count);
    values_ = own_.span();
  }
}

void MpiWeights::share_on_host(std::size_t parameter_count) {
  using Round = std::atomic<std::uint64_t>;
  region_ = share_region_on_host(session_, "weights",
                                 SharedRegion::bytes_for<float>(parameter_count) + SharedRegion::bytes_for<Round>(1));
  values_ = region_->carve<float>(parameter_count);
  round_on_host_ = &region_->make<Round>(0);
  // Also the barrier after which the region's objects may be used.
  const int receives = session_.first_on_host() ? 1 : 0;
  check_mpi(MPI_Allgather(&receives, 1, MPI_INT, sent_to_.data(), 1, MPI_INT, session_.communicator()),
            "find the first rank of each host");
}

void MpiWeights::publish() {
  if (round_on_host_ != nullptr) round_on_host_->store(++round_);
}

void MpiWeights::pick_up() {
  if (!sent_to(session_.rank())) {
    ++round_;
    // No call of MPI's is due meanwhile: this rank has no message under way.
    return session_.waiting().until([this] { return round_on_host_->load() == round_; });
  }
  receive(session_, 0, kWeightsTag, values_);
  if (round_on_host_ == nullptr) return;
  publish();
  session_.ring_host();
}

}  // namespace prl
