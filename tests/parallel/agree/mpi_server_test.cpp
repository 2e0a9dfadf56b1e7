// Ranks that serve parameters: merges, gradient steps and changes of cells by hand, their lags and bytes, whatever the
// number of servers; and segments that are handed out by message.
#include <algorithm>
#include <cmath>
#include <optional>
#include <vector>

#include "parallel/agree/server/mpi_cell_server.hpp"
#include "parallel/agree/server/mpi_gradient_server.hpp"
#include "parallel/schedule/mpi/mpi_segments.hpp"
#include "tests/support/mpi_check.hpp"
#include "tests/support/parallel_fake_learner.hpp"

using namespace prl;
using namespace prl::test;

namespace {

// Several pieces of one server, the last one short, and ranges that are no multiple of each other.
constexpr std::size_t kCount = 2 * kValuesOfPiece + 1001;

template <typename Scalar = float>
std::vector<Scalar> values_of(int worker, int meeting) {
  std::vector<Scalar> values(kCount);
  for (std::size_t k = 0; k < kCount; ++k) {
    values[k] = static_cast<Scalar>(std::sin(1.0 + 2.3 * worker + 1.7 * meeting + 0.01 * static_cast<double>(k)));
  }
  return values;
}

template <typename Scalar>
void merge_by_hand(std::vector<Scalar>& theta, const std::vector<Scalar>& own, Scalar rate) {
  for (std::size_t k = 0; k < kCount; ++k)
    theta[k] = rate == Scalar{1} ? own[k] : theta[k] + rate * (own[k] - theta[k]);
}

// Whose turn it is: in scripted order, so that what comes out is known.
void await_turn(const MpiSession& session) { check_mpi(MPI_Barrier(session.communicator()), "take turns"); }

template <typename Scalar>
void merges_by_hand(const MpiSession& session, MpiCheck& check, int workers, double rate, bool refresh) {
  const MpiServerRanks ranks{workers, session.size() - workers, kCount};
  std::vector<Scalar> theta = values_of<Scalar>(-1, 0);
  std::vector<Scalar> served = theta;
  std::optional<MpiParameterServer<Scalar>> server;
  std::optional<MpiServerMember<Scalar>> member;
  if (session.rank() < workers) {
    member.emplace(session, ranks, refresh);
  } else {
    server.emplace(session, ranks, served, rate);
  }
  const int turns = 3 * workers;
  for (int turn = 0; turn < turns; ++turn) {
    const int worker = turn % workers;
    const std::vector<Scalar> own = values_of<Scalar>(worker, turn);
    merge_by_hand(theta, own, static_cast<Scalar>(rate));
    await_turn(session);
    if (server) session.waiting().until([&] { return server->poll(); });
    if (session.rank() != worker) continue;
    std::vector<Scalar> parameters = own;
    const Meeting meeting = member->meet(parameters);
    check(parameters == (refresh ? theta : own), "a member goes on from what was merged, or from its own");
    if (!refresh)
      check(std::equal(theta.begin(), theta.end(), member->received().begin()), "theta is received beside it");
    check(meeting.lag == std::min(turn, workers - 1), "the lag is the others' merges since the last one");
  }
  await_turn(session);
  if (server) {
    const ParameterRange range = ranks.range_of_server(session.rank() - workers);
    check(std::equal(theta.begin() + static_cast<std::ptrdiff_t>(range.begin),
                     theta.begin() + static_cast<std::ptrdiff_t>(range.end),
                     served.begin() + static_cast<std::ptrdiff_t>(range.begin)),
          "a server holds its range of what was merged");
    return;
  }
  const CommunicationCount& weights = member->ledger().of(Purpose::kWeights);
  check(weights.bytes == 3 * 2 * sizeof(Scalar) * kCount && weights.messages == 3 * 2, "a merge moves 2 S bytes");
  const CommunicationCount& control = member->ledger().of(Purpose::kControl);
  check(control.messages == 3 * 2 * static_cast<std::uint64_t>(ranks.servers), "a call and an answer a server");
}

// Two updates a segment: the second's copy has the first's step.
void steps_by_hand(const MpiSession& session, MpiCheck& check, int workers) {
  const MpiServerRanks ranks{workers, session.size() - workers, kCount};
  std::vector<float> theta = values_of(-1, 0);
  std::vector<float> own = theta;
  std::vector<float> gradient(kCount);
  FakeLearner learner({1, 0, 1}, 2, own, {gradient});
  std::optional<MpiGradientServer> server;
  std::optional<MpiGradientMember> member;
  if (session.rank() < workers) {
    member.emplace(session, ranks, true);
  } else {
    server.emplace(session, ranks, own, learner);
  }
  // All pull before the first step, then push in turn.
  await_turn(session);
  for (int worker = 0; server && worker < workers; ++worker) session.waiting().until([&] { return server->poll(); });
  if (member) member->pull(own);
  for (int turn = 0; turn < 2 * workers; ++turn) {
    const std::vector<float> step = values_of(turn, 7);
    const double sum = square_sum(step);
    for (std::size_t k = 0; k < kCount; ++k) theta[k] = fake_step(theta[k], step[k], sum);
    await_turn(session);
    for (int call = 0; server && call < 2; ++call) session.waiting().until([&] { return server->poll(); });
    if (session.rank() != turn % workers) continue;
    const Meeting meeting = member->push(step, sum, turn % 2 == 1);
    member->pull(own);
    check(meeting.lag == (turn < workers ? turn : workers - 1), "the lag is the others' steps since the pull");
    check(own == theta, "the servers step by the gradient");
  }
  await_turn(session);
  if (!member) {
    check(learner.finished_updates() == 2 * workers, "a server finishes every update");
    return;
  }
  check(member->ledger().of(Purpose::kWeights).bytes == 3 * 4 * kCount, "a pull moves S bytes of weights");
  check(member->ledger().of(Purpose::kGradients).bytes == 2 * 4 * kCount, "a push moves S bytes of gradients");
}

// In turn, the worker's changes of a cell in every range and of one that all change; a push may be empty. Cells are made
// what the change and their place in the order say, so that another order would show.
void changes_by_hand(const MpiSession& session, MpiCheck& check, int workers) {
  const MpiServerRanks ranks{workers, session.size() - workers, kCount};
  const auto change = [](std::vector<double>& table, std::span<const CellChange> changes) {
    for (const CellChange& each : changes) table[each.cell] = table[each.cell] / 2 + each.change;
  };
  std::vector<double> theta(kCount, 0.0);
  std::vector<double> table = theta;
  std::optional<MpiCellServer> server;
  std::optional<MpiCellMember> member;
  if (session.rank() < workers) {
    member.emplace(session, ranks);
  } else {
    server.emplace(session, ranks, table, 4, [&](std::span<const CellChange> changes) { change(table, changes); });
  }
  const int turns = 3 * workers;
  std::uint64_t sent = 0;
  for (int turn = 0; turn < turns; ++turn) {
    std::vector<CellChange> changes;
    for (std::size_t k = 0; turn != 1 && k < 4; ++k) {
      changes.push_back(
          {k < 3 ? k * (kCount - 1) / 2 : 0, 1.0 + static_cast<double>(turn) + 0.25 * static_cast<double>(k)});
    }
    change(theta, changes);
    await_turn(session);
    if (server) session.waiting().until([&] { return server->poll(); });
    if (session.rank() != turn % workers) continue;
    const Meeting meeting = member->push(changes, table);
    sent += changes.size();
    check(meeting.lag == std::min(turn, workers - 1), "the lag is the others' pushes since the last one");
    check(table == theta, "changes are made in order, and the whole table comes back");
  }
  await_turn(session);
  if (session.rank() == 0)
    check(member->look(table) == turns && table == theta, "who looks learns how many there were");
  if (server) session.waiting().until([&] { return server->poll(); });
  await_turn(session);  // until then the server's table is on its way
  if (server) return;
  check(member->ledger().of(Purpose::kGradients).bytes == 16 * sent, "a change moves 16 bytes");
  check(member->ledger().of(Purpose::kWeights).bytes == 3 * 8 * kCount, "and a push the table");
}

SegmentReport report_of(int worker, long steps) {
  SegmentReport report;
  report.worker = worker;
  report.environment_steps = steps;
  return report;
}

constexpr int kLeftTag = 900;

// Counts one more worker if one has said that it leaves.
bool has_left(const MpiSession& session, int& left) {
  int arrived = 0;
  check_mpi(MPI_Iprobe(MPI_ANY_SOURCE, kLeftTag, session.communicator(), &arrived, MPI_STATUS_IGNORE), "look");
  if (arrived == 0) return false;
  check_mpi(MPI_Recv(nullptr, 0, MPI_BYTE, MPI_ANY_SOURCE, kLeftTag, session.communicator(), MPI_STATUS_IGNORE),
            "take");
  ++left;
  return true;
}

// Worker 0 opens 5 segments, sees all of them reported, pauses, opens 4 more with others' costs, and ends.
void segments_by_message(const MpiSession& session, MpiCheck& check, int workers) {
  const MpiServerRanks ranks{workers, session.size() - workers, kCount};
  const bool desk_rank = session.rank() == ranks.rank_of(0);
  if (session.rank() > ranks.rank_of(0)) return check(true, "has no part in it");
  if (desk_rank) {
    MpiSegmentDesk desk(session, ranks, arrival_gate(), 0.0);
    int left = 0;
    while (!desk.ended() || left < workers - 1) {
      session.waiting().until([&] { return desk.poll() || has_left(session, left); });
    }
    return check(desk.ended(), "the desk ends");
  }
  MpiSegments segments(session, ranks, arrival_gate());
  if (session.rank() > 0) {
    long done = 0;
    for (; segments.await_begin(); ++done) segments.finish(report_of(session.rank(), segments.charged() ? 1 : 100));
    check_mpi(MPI_Send(nullptr, 0, MPI_BYTE, ranks.rank_of(0), kLeftTag, session.communicator()), "leave");
    session.ring(ranks.rank_of(0));
    return check(done >= 0, "a worker leaves once segments have ended");
  }
  const auto work_until = [&](std::uint64_t taken) {
    long steps = 0;
    while (segments.taken() < taken) {
      SegmentReport report;
      if (segments.take(report)) {
        steps += report.environment_steps;
      } else if (segments.begin()) {
        segments.finish(report_of(0, segments.charged() ? 1 : 100));
      } else {
        segments.await_news([] { return false; });
      }
    }
    return steps;
  };
  segments.open_until(5, true);
  check(work_until(5) == 5, "as many segments as were opened are worked on");
  SegmentReport report;
  check(!segments.take(report), "and no more");
  segments.pause();
  segments.open_until(9, false);
  check(work_until(9) == 400, "the next ones after a pause, without step costs");
  segments.end();
}

}  // namespace

int main() {
  MpiSession session;
  MpiCheck check(session);
  for (int workers = 1; workers < session.size(); ++workers) {
    for (const bool refresh : {true, false}) {
      merges_by_hand<float>(session, check, workers, 0.5, refresh);
      merges_by_hand<float>(session, check, workers, 1.0, refresh);
      merges_by_hand<double>(session, check, workers, 0.3, refresh);
    }
    steps_by_hand(session, check, workers);
    changes_by_hand(session, check, workers);
    segments_by_message(session, check, workers);
    check_mpi(MPI_Barrier(session.communicator()), "go on together");
  }
  if (session.size() == 1) check(true, "a rank alone has no server");
  return check.result();
}
