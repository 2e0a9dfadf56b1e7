// The methods of --search.
#pragma once

#include <algorithm>
#include <limits>
#include <map>
#include <set>
#include <vector>

#include "runner/tune/search.hpp"

namespace prl {

// Random search: every trial draws its setting and is run to its end, whatever became of the others.
//
// Source: Bergstra, Bengio, "Random search for hyper-parameter optimization" (JMLR 13, 2012). No deviation.

class RandomSearch final : public Search {
 public:
  explicit RandomSearch(const SearchPlan& plan) : plan_(plan) {}

  std::optional<Trial> next() override {
    while (done_before_.contains(next_)) ++next_;
    if (next_ >= plan_.trials) return std::nullopt;
    const int number = next_++;
    return Trial{number, 0, plan_.rounds, draw_setting(plan_.space, plan_.seed, number)};
  }

  void report(const Trial&, std::optional<double>) override {}

  // A failed one is tried again.
  void restore(const Trial& trial, std::optional<double> objective) override {
    if (objective) done_before_.insert(trial.number);
  }

 private:
  SearchPlan plan_;
  int next_ = 0;
  std::set<int> done_before_;
};

// Every combination of the choices once, the last dimension fastest: several models at once, where the choices are of
// rules, environments or seeds.

class GridSearch final : public Search {
 public:
  // The space has choices only. At most plan.trials combinations are run.
  explicit GridSearch(const SearchPlan& plan) : plan_(plan), trials_(std::min(plan.trials, combinations(plan.space))) {}

  static int combinations(const SettingSpace& space) {
    double count = 1.0;
    for (const Dimension& dimension : space) count *= static_cast<double>(dimension.values.size());
    return static_cast<int>(std::min(count, static_cast<double>(std::numeric_limits<int>::max())));
  }

  std::optional<Trial> next() override {
    while (done_before_.contains(next_)) ++next_;
    if (next_ >= trials_) return std::nullopt;
    const int number = next_++;
    return Trial{number, 0, plan_.rounds, setting_of(number)};
  }

  void report(const Trial&, std::optional<double>) override {}

  // A failed one is tried again.
  void restore(const Trial& trial, std::optional<double> objective) override {
    if (objective) done_before_.insert(trial.number);
  }

 private:
  TrialSetting setting_of(int number) const {
    TrialSetting setting(plan_.space.size());
    auto left = static_cast<std::size_t>(number);
    for (std::size_t d = plan_.space.size(); d-- > 0;) {
      const std::vector<std::string>& values = plan_.space[d].values;
      setting[d] = values[left % values.size()];
      left /= values.size();
    }
    return setting;
  }

  SearchPlan plan_;
  int trials_;
  int next_ = 0;
  std::set<int> done_before_;
};

// Asynchronous successive halving. Rung k runs a trial for r eta^k rounds, the last one for R. Whenever a worker is free,
// from the highest rung down: if one of the best floor(n_k / eta) of the n_k trials that rung k has seen is not promoted
// yet, the best of these is run on rung k + 1; if there is none on any rung, a new trial is begun on rung 0.
//
// Source: Li et al., "A system for massively parallel hyperparameter tuning" (MLSys 2020), algorithm 2; its s is 0.
// Deviations: the number of trials is bounded, and then a free worker may find nothing to do; a failed trial counts in
// n_k and is never promoted. A rung is the first rounds of a run of R rounds, over which a step size is annealed if it is;
// a promoted trial goes on from where the rung below has left it. R is a rung of its own where no r eta^k meets it.
//
// Which trials are promoted depends on the order in which they end, hence on the number of workers.

// Rounds of each rung: r, r eta, r eta^2, ... below R, then R.
std::vector<long> rung_rounds(long first, long last, int reduction);

class SuccessiveHalving final : public Search {
 public:
  explicit SuccessiveHalving(const SearchPlan& plan);

  std::optional<Trial> next() override;
  void report(const Trial& trial, std::optional<double> objective) override;
  // A failed one is tried again.
  void restore(const Trial& trial, std::optional<double> objective) override;

 private:
  struct Rung {
    std::map<int, std::optional<double>> seen;  // trial -> objective
    std::set<int> promoted;
  };

  // The best trial of the rung that is to be promoted; none where there is none.
  std::optional<int> promotable(const Rung& rung) const;
  Trial trial_on(int number, std::size_t rung) const;

  SearchPlan plan_;
  std::vector<long> rounds_;  // by rung
  std::vector<Rung> rungs_;
  std::set<int> begun_;
};

// Population based training. N members train in stages of some rounds. A member that has ended one goes on at once: if it
// is among the worst m = max(1, floor(N f)) of those that have ended a stage by then, by what each came to last, it takes
// the parameters, the optimiser's averages and the setting of one drawn from the best m ('exploit', truncation selection)
// and perturbs the setting ('explore', setting_space.hpp); otherwise it goes on with its own. Nobody is replaced before
// 2 m have ended a stage.
//
// Source: Jaderberg et al., "Population based training of neural networks" (2017), algorithm 1, section 3.1 and appendix
// A.1. Deviations: with fewer workers than members, the member that has done least goes on first. A member whose run fails
// is replaced as the worst are; its next stage makes up for the rounds.
//
// `synchronous` members wait until all have ended the stage, and are compared by it: what a study comes to is then the same
// for any number of workers.

class Population final : public Search {
 public:
  explicit Population(const SearchPlan& plan);

  std::optional<Trial> next() override;
  void report(const Trial& trial, std::optional<double> objective) override;
  // A failed one is tried again, unless the member, or its generation, had gone on without it.
  void restore(const Trial& trial, std::optional<double> objective) override;

 private:
  struct Stage {
    TrialSetting setting;
    std::optional<double> objective;  // none: it failed
  };
  struct Member {
    std::vector<Stage> stages;  // that have ended
    bool runs = false;
  };

  int stages() const { return static_cast<int>((plan_.rounds + plan_.first_rounds - 1) / plan_.first_rounds); }
  bool may_go_on(const Member& member) const;
  // Of member `m`, the last stage that it ended well before `stage`; none if there is none.
  std::optional<int> last_good_stage(int m, int stage) const;
  // The stage that member `m` is compared by when one goes on to `stage`; none if it has ended none.
  const Stage* compared_stage(int m, int stage) const;
  // Members that can be compared when one goes on to `stage`, best first; of equals the lower number.
  std::vector<int> ranking(int stage) const;
  // The next stage of member `m`; none if it has failed and there is nobody yet to take over from.
  std::optional<Trial> stage_of(int m) const;

  SearchPlan plan_;
  std::vector<Member> members_;
};

}  // namespace prl
