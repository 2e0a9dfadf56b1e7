// The methods of --search.
#pragma once

#include <map>
#include <set>
#include <vector>

#include "runner/tune/search.hpp"

namespace prl {

// Random search and grid search: every trial has its setting from the start, and is run to its end whatever became of the
// others. A random search draws the settings. A grid runs every combination of the choices once, the last dimension
// fastest, and at most plan.trials of them.
//
// Source: Bergstra, Bengio, "Random search for hyper-parameter optimization" (JMLR 13, 2012). No deviation.

// The size of a grid, whose space has only choices.
int combinations_of(const SettingSpace& space);

class IndependentTrials final : public Search {
 public:
  explicit IndependentTrials(SearchPlan plan);

  std::optional<Trial> next() override;
  void report(const Trial&, std::optional<double>) override {}
  // A failed one is tried again.
  void restore(const Trial& trial, std::optional<double> objective) override;

 private:
  SearchPlan plan_;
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
  // The last stage that member `m` ended well before `stage`; none if there is none.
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
