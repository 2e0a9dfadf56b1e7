#include "runner/tune/search.hpp"

#include <algorithm>
#include <limits>
#include <utility>

#include "core/numerics/random.hpp"
#include "runner/tune/search_methods.hpp"

namespace prl {
namespace {

TrialSetting grid_setting(const SettingSpace& space, int number) {
  TrialSetting setting(space.size());
  auto left = static_cast<std::size_t>(number);
  for (std::size_t d = space.size(); d-- > 0;) {
    const std::vector<std::string>& values = space[d].values;
    setting[d] = values[left % values.size()];
    left /= values.size();
  }
  return setting;
}

constexpr auto kExploit = static_cast<RandomPurpose>(34);

double value_or_worst(const std::optional<double>& objective) {
  return objective.value_or(-std::numeric_limits<double>::infinity());
}

}  // namespace

int combinations_of(const SettingSpace& space) {
  double count = 1.0;
  for (const Dimension& dimension : space) count *= static_cast<double>(dimension.values.size());
  return static_cast<int>(std::min(count, static_cast<double>(std::numeric_limits<int>::max())));
}

IndependentTrials::IndependentTrials(SearchPlan plan) : plan_(std::move(plan)) {
  if (plan_.kind == SearchKind::kGrid) plan_.trials = std::min(plan_.trials, combinations_of(plan_.space));
}

std::optional<Trial> IndependentTrials::next() {
  while (done_before_.contains(next_)) ++next_;
  if (next_ >= plan_.trials) return std::nullopt;
  const int number = next_++;
  if (plan_.kind == SearchKind::kGrid) return Trial{number, 0, plan_.rounds, grid_setting(plan_.space, number)};
  return Trial{number, 0, plan_.rounds, draw_setting(plan_.space, plan_.seed, number)};
}

void IndependentTrials::restore(const Trial& trial, std::optional<double> objective) {
  if (objective) done_before_.insert(trial.number);
}

std::string name_of(SearchKind kind) {
  if (kind == SearchKind::kRandom) return "random";
  if (kind == SearchKind::kGrid) return "grid";
  return kind == SearchKind::kHalving ? "asha" : "pbt";
}

std::unique_ptr<Search> make_search(const SearchPlan& plan) {
  if (plan.kind == SearchKind::kHalving) return std::make_unique<SuccessiveHalving>(plan);
  if (plan.kind == SearchKind::kPopulation) return std::make_unique<Population>(plan);
  return std::make_unique<IndependentTrials>(plan);
}

std::vector<long> rung_rounds(long first, long last, int reduction) {
  std::vector<long> rounds;
  for (long r = first; r < last; r *= reduction) {
    rounds.push_back(r);
    if (r > last / reduction) break;
  }
  rounds.push_back(last);
  return rounds;
}

SuccessiveHalving::SuccessiveHalving(const SearchPlan& plan)
    : plan_(plan), rounds_(rung_rounds(plan.first_rounds, plan.rounds, plan.reduction)), rungs_(rounds_.size()) {}

std::optional<int> SuccessiveHalving::promotable(const Rung& rung) const {
  std::vector<std::pair<double, int>> ranked;  // of equals the earlier trial comes first
  for (const auto& [number, objective] : rung.seen) {
    if (objective) ranked.emplace_back(-*objective, number);
  }
  std::sort(ranked.begin(), ranked.end());
  const std::size_t best = std::min(ranked.size(), rung.seen.size() / static_cast<std::size_t>(plan_.reduction));
  for (std::size_t i = 0; i < best; ++i) {
    if (!rung.promoted.contains(ranked[i].second)) return ranked[i].second;
  }
  return std::nullopt;
}

Trial SuccessiveHalving::trial_on(int number, std::size_t rung) const {
  Trial trial{number, static_cast<int>(rung), rounds_[rung], draw_setting(plan_.space, plan_.seed, number)};
  if (rung > 0) trial.after = static_cast<int>(rung) - 1;
  return trial;
}

std::optional<Trial> SuccessiveHalving::next() {
  for (std::size_t above = rungs_.size() - 1; above > 0; --above) {
    Rung& rung = rungs_[above - 1];
    if (const std::optional<int> number = promotable(rung)) {
      rung.promoted.insert(*number);
      return trial_on(*number, above);
    }
  }
  for (int number = 0; number < plan_.trials; ++number) {
    if (begun_.insert(number).second) return trial_on(number, 0);
  }
  return std::nullopt;
}

void SuccessiveHalving::report(const Trial& trial, std::optional<double> objective) {
  rungs_[static_cast<std::size_t>(trial.stage)].seen[trial.number] = objective;
}

void SuccessiveHalving::restore(const Trial& trial, std::optional<double> objective) {
  if (!objective) return;
  begun_.insert(trial.number);
  if (trial.stage > 0) rungs_[static_cast<std::size_t>(trial.stage) - 1].promoted.insert(trial.number);
  report(trial, objective);
}

Population::Population(const SearchPlan& plan) : plan_(plan), members_(static_cast<std::size_t>(plan.trials)) {}

bool Population::may_go_on(const Member& member) const {
  const auto done = member.stages.size();
  if (member.runs || static_cast<int>(done) >= stages()) return false;
  return !plan_.synchronous ||
         std::all_of(members_.begin(), members_.end(), [done](const Member& m) { return m.stages.size() >= done; });
}

std::optional<Trial> Population::next() {
  std::vector<int> order;  // those that have done least first
  for (int m = 0; m < plan_.trials; ++m) order.push_back(m);
  const auto done = [this](int m) { return members_[static_cast<std::size_t>(m)].stages.size(); };
  std::stable_sort(order.begin(), order.end(), [&](int a, int b) { return done(a) < done(b); });
  for (const int m : order) {
    Member& member = members_[static_cast<std::size_t>(m)];
    if (!may_go_on(member)) continue;
    const std::optional<Trial> trial = stage_of(m);
    if (!trial) continue;
    member.runs = true;
    return trial;
  }
  return std::nullopt;
}

std::optional<int> Population::last_good_stage(int m, int stage) const {
  const std::vector<Stage>& ended = members_[static_cast<std::size_t>(m)].stages;
  for (int s = std::min(stage, static_cast<int>(ended.size())) - 1; s >= 0; --s) {
    if (ended[static_cast<std::size_t>(s)].objective) return s;
  }
  return std::nullopt;
}

const Population::Stage* Population::compared_stage(int m, int stage) const {
  const std::vector<Stage>& ended = members_[static_cast<std::size_t>(m)].stages;
  if (ended.empty()) return nullptr;
  return plan_.synchronous ? &ended[static_cast<std::size_t>(stage) - 1] : &ended.back();
}

std::vector<int> Population::ranking(int stage) const {
  std::vector<int> ranked;
  for (int m = 0; m < plan_.trials; ++m) {
    if (compared_stage(m, stage) != nullptr) ranked.push_back(m);
  }
  std::stable_sort(ranked.begin(), ranked.end(), [&](int a, int b) {
    return value_or_worst(compared_stage(a, stage)->objective) > value_or_worst(compared_stage(b, stage)->objective);
  });
  return ranked;
}

std::optional<Trial> Population::stage_of(int m) const {
  const std::vector<Stage>& ended = members_[static_cast<std::size_t>(m)].stages;
  const int stage = static_cast<int>(ended.size());
  Trial trial{m, stage, std::min(plan_.rounds, (stage + 1) * plan_.first_rounds)};
  if (stage == 0) {
    trial.setting = draw_setting(plan_.space, plan_.seed, m);
    return trial;
  }
  trial.after = last_good_stage(m, stage);
  const std::vector<int> ranked = ranking(stage);
  const auto compared = static_cast<int>(ranked.size());
  const auto finished = static_cast<int>(std::count_if(
      ranked.begin(), ranked.end(), [&](int other) { return compared_stage(other, stage)->objective.has_value(); }));
  const int share = std::max(1, static_cast<int>(plan_.trials * plan_.truncation));
  const auto rank = static_cast<int>(std::find(ranked.begin(), ranked.end(), m) - ranked.begin());
  const bool failed = !ended.back().objective.has_value();
  const bool worst = compared >= 2 * share && rank >= compared - share;
  if (!failed && !worst) {
    trial.setting = ended.back().setting;
    return trial;
  }
  if (finished == 0) return std::nullopt;
  Rng rng(plan_.seed, kExploit, static_cast<std::uint32_t>(m), static_cast<std::uint64_t>(stage) - 1);
  const int best = ranked[rng.below(static_cast<std::uint32_t>(std::min(share, finished)))];
  const int from = *last_good_stage(best, plan_.synchronous ? stage : stages());
  const TrialSetting& setting = members_[static_cast<std::size_t>(best)].stages[static_cast<std::size_t>(from)].setting;
  trial.parent = {best, from};
  trial.setting = perturb_setting(plan_.space, setting, plan_.seed, m, stage);
  return trial;
}

void Population::report(const Trial& trial, std::optional<double> objective) {
  Member& member = members_[static_cast<std::size_t>(trial.number)];
  member.stages.resize(static_cast<std::size_t>(trial.stage));
  member.stages.push_back({trial.setting, objective});
  member.runs = false;
}

void Population::restore(const Trial& trial, std::optional<double> objective) {
  if (!objective) return;
  if (plan_.synchronous) {
    for (Member& member : members_) {
      if (static_cast<int>(member.stages.size()) < trial.stage)
        member.stages.resize(static_cast<std::size_t>(trial.stage));
    }
  }
  report(trial, objective);
}

}  // namespace prl
