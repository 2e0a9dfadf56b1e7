#include <algorithm>
#include <chrono>
#include <thread>

#include "parallel/transport/communication.hpp"
#include "parallel/transport/mpi/mpi_channel.hpp"
#include "runner/tune/trial_places.hpp"

namespace prl {
namespace {

enum TrialTag : int { kJobTag = 11, kEndTag = 12, kLeaveTag = 13 };

constexpr double kPollSeconds = 0.01;
// mpirun gives ranks a second to leave once it was interrupted.
constexpr double kPatienceSeconds = 0.4;

void pause() { std::this_thread::sleep_for(std::chrono::duration<double>(kPollSeconds)); }

using TextChannel = MpiChannel<char>;

std::string take_text(const TextChannel& channel, int from) {
  const std::vector<char> text = channel.take_all(from);
  return {text.begin(), text.end()};
}

std::string as_text(const TrialJob& job) {
  std::string text = job.log.string() + '\0';
  for (const std::string& word : job.arguments) text += word + '\0';
  return text;
}

TrialJob job_from(const std::string& text) {
  std::vector<std::string> words;
  for (std::size_t begin = 0; begin < text.size();) {
    const std::size_t end = text.find('\0', begin);
    words.push_back(text.substr(begin, end - begin));
    begin = end + 1;
  }
  return {{words.begin() + 1, words.end()}, words.front()};
}

}  // namespace

TrialRanks::TrialRanks(MpiSession& session)
    : session_(session), own_(1, false, kPatienceSeconds), busy_(static_cast<std::size_t>(session.size())) {}

TrialRanks::~TrialRanks() {
  for (int rank = 1; rank < session_.size(); ++rank) TextChannel(session_, kLeaveTag).send(rank, {});
}

std::optional<int> TrialRanks::free_worker() const {
  if (own_.free_worker()) return 0;
  const auto rank = std::find(busy_.begin() + 1, busy_.end(), false);
  if (rank == busy_.end()) return std::nullopt;
  return static_cast<int>(rank - busy_.begin());
}

void TrialRanks::start(int worker, const TrialJob& job) {
  if (worker == 0) return own_.start(0, job);
  busy_[static_cast<std::size_t>(worker)] = true;
  TextChannel(session_, kJobTag).send(worker, as_text(job));
}

std::vector<TrialEnd> TrialRanks::await(double seconds) {
  const TextChannel answers(session_, kEndTag);
  const double deadline = monotonic_seconds() + seconds;
  while (true) {
    std::vector<TrialEnd> ends = own_.await(0.0);
    while (const std::optional<int> rank = answers.probe()) {
      busy_[static_cast<std::size_t>(*rank)] = false;
      ends.push_back({*rank, take_text(answers, *rank)});
    }
    if (!ends.empty() || !some_run() || monotonic_seconds() >= deadline) return ends;
    pause();
  }
}

bool TrialRanks::some_run() const {
  return !own_.free_worker() || std::find(busy_.begin() + 1, busy_.end(), true) != busy_.end();
}

void TrialRanks::stop() {
  for (int rank = 1; rank < session_.size(); ++rank) {
    if (busy_[static_cast<std::size_t>(rank)]) TextChannel(session_, kJobTag).send(rank, {});
  }
  own_.stop();
  while (some_run()) await(kPollSeconds);
}

void serve_trials(MpiSession& session) {
  const TextChannel jobs(session, kJobTag);
  const TextChannel leaving(session, kLeaveTag);
  TrialProcesses own(1, false, kPatienceSeconds);
  bool busy = false;
  // The rank does not wait for its answer to leave, since rank 0 may be sending it a stop at the same time.
  std::string answer;
  MPI_Request answering = MPI_REQUEST_NULL;
  const auto end_trial = [&](const std::string& error) {
    await_request(session, answering);
    busy = false;
    answer = error;
    answering = TextChannel(session, kEndTag).start_send(0, answer);
  };
  // Jobs come first, so that none that was sent before the last message stays unreceived.
  while (!leaving.probe(0) || jobs.probe(0)) {
    if (jobs.probe(0)) {
      if (const std::string job = take_text(jobs, 0); !job.empty()) {
        own.start(0, job_from(job));
        busy = true;
      } else if (busy) {
        own.stop();
        end_trial("it was stopped");
      }
    }
    for (const TrialEnd& end : own.await(busy ? kPollSeconds : 0.0)) end_trial(end.error);
    if (!busy) pause();
  }
  leaving.take_all(0);
  await_request(session, answering);
}

}  // namespace prl
