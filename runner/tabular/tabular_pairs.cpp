#include <vector>

#include "parallel/agree/gossip/member_average.hpp"
#include "parallel/agree/gossip/pair_averaging.hpp"
#include "runner/tabular/free_tables.hpp"
#include "runner/tabular/tabular_parts.hpp"

namespace prl {
namespace {

// The copies that workers average, and their visits, in memory that all share.
class PairedTables {
 public:
  PairedTables(int workers, std::size_t pairs)
      : region_("the workers' tables",
                GossipBoard<double>::bytes(workers, pairs) +
                    static_cast<std::size_t>(workers) * SharedRegion::bytes_for<std::uint32_t>(pairs)),
        board_(region_, workers, pairs) {
    for (int worker = 0; worker < workers; ++worker) visits_.push_back(region_.carve<std::uint32_t>(pairs));
  }

  GossipBoard<double>& board() { return board_; }
  std::span<std::uint32_t> visits(int worker) const { return visits_[static_cast<std::size_t>(worker)]; }

  // Writes the average of the copies as they are now, returns how far they are apart.
  double average(std::span<double> to, const Waiter& waiter) {
    std::vector<std::vector<double>> copies(visits_.size(), std::vector<double>(to.size()));
    std::vector<const double*> values;
    for (std::vector<double>& copy : copies) {
      board_.load(static_cast<int>(values.size()), copy, waiter);
      values.push_back(copy.data());
    }
    return average_copies<double>(values, to);
  }

 private:
  SharedRegion region_;
  GossipBoard<double> board_;
  std::vector<std::span<std::uint32_t>> visits_;  // by worker
};

template <typename Source>
void run_pairs(const TabularParts& parts, const Source& source) {
  const TabularConfiguration& c = parts.configuration;
  PairedTables paired(c.workers, parts.table.pairs());
  MeetingCounts counts(c.workers);
  run_freely(
      parts, counts,
      [&](TeamMember& member, MeetingCount& count, const auto& learn) {
        const int worker = member.worker();
        // Before it asks for locks that the dead one may hold.
        if (member.stands_in()) paired.board().recover(worker);
        std::vector<double> own(parts.table.pairs(), 0.0);
        PairAveraging<double> neighbours(paired.board(), c.graph, worker, own, c.setting.seed, member.waiter());
        // From the copy as others have left it.
        if (member.stands_in()) neighbours.publish(own);
        std::vector<double> theta = own;
        const TableSpans tables{own, theta, paired.visits(worker)};
        learn(MeetingWorker<Source>(parts, source_of_worker(source, worker), tables, neighbours, own, count));
      },
      [&](const Waiter& waiter) { parts.result.disagreement = paired.average(parts.storage.q, waiter); });
  parts.result.updates = parts.result.steps;
}

}  // namespace

void run_in_pairs(const TabularParts& parts) {
  with_source(parts, [&](const auto& source) { run_pairs(parts, source); });
  if (parts.configuration.experience == Experience::kAgents) parts.take_counts();
}

}  // namespace prl
