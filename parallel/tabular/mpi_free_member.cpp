#include "parallel/tabular/mpi_free_member.hpp"

#include "parallel/transport/mpi/mpi_channel.hpp"

namespace prl {
namespace {

// Apart from the tags of transport, collectors and servers.
constexpr int kStopTag = 400;
constexpr unsigned kStepsBetweenLooks = 64;

}  // namespace

MpiFreeMember::MpiFreeMember(const MpiSession& session, int workers, const std::atomic<bool>& outer_stop)
    : session_(session), workers_(workers), outer_stop_(outer_stop) {}

bool MpiFreeMember::stopping() {
  if (worker() == 0) {
    if (outer_stop_.load(std::memory_order_relaxed)) request_stop();
  } else if (!told_ && ++looks_ % kStepsBetweenLooks == 0) {
    hear();
  }
  return stops_;
}

void MpiFreeMember::request_stop() {
  if (!told_) tell(true);
}

void MpiFreeMember::finish() {
  if (told_) return;
  if (worker() == 0) return tell(false);
  session_.waiting().until([this] { return hear(); });
}

void MpiFreeMember::tell(bool stop) {
  stops_ = stop;
  told_ = true;
  const char word = stop ? 1 : 0;
  for (int other = 1; other < workers_; ++other) MpiChannel<char>(session_, kStopTag).post(other, word);
}

bool MpiFreeMember::hear() {
  const MpiChannel<char> words(session_, kStopTag);
  if (!words.probe(0)) return false;
  stops_ = words.take(0) != 0;
  told_ = true;
  return true;
}

}  // namespace prl
