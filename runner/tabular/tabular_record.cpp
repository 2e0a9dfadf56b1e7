#include "runner/tabular/tabular_record.hpp"

#include "runner/config/core_demand.hpp"
#include "runner/config/option_table.hpp"
#include "runner/io/record_sections.hpp"
#include "runner/io/stored_options.hpp"
#include "runner/loop/target_return.hpp"
#include "runner/tabular/tabular_cells.hpp"

namespace prl {
namespace {

std::string name_of(RobbinsMonro verdict) {
  if (verdict == RobbinsMonro::kHolds) return "hold";
  return verdict == RobbinsMonro::kFiniteSum ? "finite sum" : "infinite sum of squares";
}

Json goal_json(const TabularGoal& goal) {
  return {{"residual", goal.optimum.residual},
          {"error_bound", goal.optimum.error_bound},
          {"sweeps", goal.optimum.sweeps},
          {"largest_value", goal.largest_value},
          {"own_bias", goal.own_bias}};
}

Json lag_json(const MergeLags& lags) {
  Json bins = Json::array();
  for (std::size_t bin = 0; bin < MergeLags::kBins; ++bin) {
    if (lags.merges[bin] > 0) bins.push_back({{"least", MergeLags::least_of_bin(bin)}, {"merges", lags.merges[bin]}});
  }
  const double mean = lags.count > 0 ? lags.sum / static_cast<double>(lags.count) : 0.0;
  return {{"mean", mean}, {"largest", lags.largest}, {"bins", bins}};
}

}  // namespace

Json tabular_configuration_json(TabularConfiguration c) {
  Json json = recorded_options(options_of(c));
  json["hyperparameters"]["robbins_monro"] = name_of(c.setting.step_size.robbins_monro());
  return json;
}

Json tabular_record_json(const std::string& command, const TabularConfiguration& c, const Machine& machine,
                         const TabularResult& result) {
  Json json = record_header(command, tabular_configuration_json(c), machine);
  json["counts"] = {{"environment_steps", result.steps},       {"updates", result.updates},
                    {"received_transitions", result.received}, {"merges", result.merges},
                    {"server_bytes", result.server_bytes},     {"pairs", result.goal.pair_count}};
  json["steps_per_second"] = result.seconds > 0.0 ? static_cast<double>(result.steps) / result.seconds : 0.0;
  json["updates_per_second"] = result.updates_per_second();
  json["seconds"] = {{"total", result.total_seconds},
                     {"learn", result.seconds},
                     {"look", result.look_seconds},
                     {"start_up", result.start_up_seconds}};
  json["optimum"] = goal_json(result.goal);
  json["lag"] = lag_json(result.lags);
  json["curve"] = Json::array();
  for (const TabularPoint& point : result.curve) {
    Json entry = {{"steps", point.steps}, {"seconds", point.seconds}, {"error", point.error}};
    if (point.disagreement) entry["disagreement"] = *point.disagreement;
    if (point.greedy_return) entry["evaluation_return"] = *point.greedy_return;
    json["curve"].push_back(std::move(entry));
  }
  if (result.disagreement) json["disagreement"] = *result.disagreement;
  json["error"] = result.error;
  json["own_error"] = result.own_error;
  if (result.faults) json["faults"] = {{"ended", result.faults->ended}, {"replaced", result.faults->replaced}};
  if (c.stop_at_return) {
    CurvePoint last;
    last.steps = static_cast<long>(result.steps);
    last.seconds = result.seconds;
    json["target"] = target_json(*c.stop_at_return, result.evaluations_at_target >= kEvaluationsInARow ? &last : nullptr);
  }
  json["reached"] = result.reached;
  json["values_digest"] = result.values_digest;
  if (mode_of(c).collects_on_gpu) json["gpu"] = table_gpu_record_json(c.gpu_kernels);
  add_placement(json, mode_of(c).uses_mpi);
  const auto busy_threads = [&](int rank) {
    return rank < c.workers && c.step_cost.kind != StepCost::Kind::kWait ? 1 : 0;
  };
  const bool oversubscribed =
      ranks_span_hosts() ? overloads_a_host(busy_threads) : c.oversubscribed(machine.cores_of_job);
  json["oversubscribed"] = oversubscribed;
  if (gets_unequal_cores(core_demand_of_workers(c.workers))) json["unequal_cores"] = true;
  json["interrupted"] = result.interrupted;
  json["warnings"] = warnings_json(oversubscribed, c.workers, machine);
  return json;
}

}  // namespace prl
