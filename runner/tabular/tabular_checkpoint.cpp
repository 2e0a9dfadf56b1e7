#include "runner/tabular/tabular_checkpoint.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "core/numerics/digest.hpp"
#include "runner/config/option_table.hpp"
#include "runner/io/stored_options.hpp"
#include "runner/tabular/tabular_record.hpp"

namespace prl {
namespace {

Json table_header(TabularConfiguration c) {
  Json header;
  store_options(options_of(c), tabular_configuration_json(c), mode_of(c), name_of(c.agreement), header);
  return header;
}

Json measured_json(const TabularResult& result, GrowingLists& lists) {
  const std::vector<TabularPoint>& curve = result.curve;
  const auto look_of = [&](std::size_t i) { return curve[i].look; };
  lists["curve"].update(curve.size(), look_of, [&](std::size_t i) {
    const TabularPoint& point = curve[i];
    const Json disagreement = point.disagreement ? Json(*point.disagreement) : Json(nullptr);
    return Json{point.steps, point.seconds, point.error, disagreement, point.look}.dump();
  });
  const auto return_of = [&](std::size_t i) {
    const TabularPoint& point = curve[i];
    return point.greedy_return ? fmt::format(R"("{}":{})", point.look, Json(*point.greedy_return).dump()) : "";
  };
  lists["greedy_returns"].update(curve.size(), look_of, return_of, "{}");
  return {{"look_seconds", result.look_seconds},
          {"total_seconds", result.total_seconds},
          {"updates", result.updates},
          {"received", result.received},
          {"server_bytes", result.server_bytes}};
}

TabularResult measured_from(const Json& json) {
  TabularResult result;
  const Json returns = json.value("greedy_returns", Json::object());
  for (const Json& entry : json.at("curve")) {
    TabularPoint point{entry.at(0).get<std::uint64_t>(), entry.at(1).get<double>(), entry.at(2).get<double>(), {}};
    if (!entry.at(3).is_null()) point.disagreement = entry.at(3).get<double>();
    point.look = entry.at(4).get<long>();
    if (const std::string look = std::to_string(point.look); returns.contains(look)) {
      point.greedy_return = returns.at(look).get<double>();
    }
    result.curve.push_back(point);
  }
  result.steps = json.at("steps").get<std::uint64_t>();
  result.seconds = json.at("seconds").get<double>();
  result.reached = json.at("reached").get<bool>();
  result.look_seconds = json.at("look_seconds").get<double>();
  result.total_seconds = json.at("total_seconds").get<double>();
  result.updates = json.at("updates").get<std::uint64_t>();
  result.received = json.at("received").get<std::uint64_t>();
  result.server_bytes = json.at("server_bytes").get<std::uint64_t>();
  return result;
}

template <typename T>
std::vector<T> copy_of_cells(std::span<const T> cells) {
  std::vector<T> copy(cells.size());
  std::transform(cells.begin(), cells.end(), copy.begin(), [](const T& cell) { return RelaxedCells::load(cell); });
  return copy;
}

void write_after(const TabularParts& parts, std::uint64_t steps, double seconds, const RunState& state) {
  const TabularConfiguration& c = parts.configuration;
  GrowingLists& lists = parts.result.checkpoint_lists;
  Json measured = measured_json(parts.result, lists);
  if (c.stop_at_return) measured["evaluations_at_target"] = parts.result.evaluations_at_target;
  measured.update({{"steps", steps}, {"seconds", seconds}});
  // A signal brings an evaluation that the uncut run does not have, so that one must not end the run.
  measured["reached"] = parts.result.reached && !parts.stop.load();
  const std::vector<double> values = copy_of_cells<double>(parts.storage.q);
  const std::vector<float> policy(values.begin(), values.end());
  Json header = table_header(c);
  header.update(
      {{"reached", fmt::format("{} steps", steps)}, {"policy_checksum", digest_of(policy)}, {"measured", measured}});
  EarlierFiles& earlier = parts.result.earlier_files;
  if (same_file(c.checkpoint.resume, c.checkpoint.file)) earlier.adopt(c.checkpoint.file);
  earlier.write(c.checkpoint.file, [&] { write_checkpoint(c.checkpoint.file, header, state, lists); });
}

void save_shared_table(const TabularParts& parts, const std::function<void(RunState& state)>& add_more,
                       void (*save)(const TabularParts&, const RunState&)) {
  std::vector<std::uint64_t> steps;
  for (const StepCount& count : parts.storage.steps) steps.push_back(count.steps.load());
  std::vector<double> values = copy_of_cells<double>(parts.storage.q);
  std::vector<std::uint32_t> visits = copy_of_cells<std::uint32_t>(parts.storage.visits);
  RunState state;
  state.add("values", std::span(values));
  state.add("visits", std::span(visits));
  if (parts.mode.asynchronous) state.add("steps", std::span(steps));
  if (add_more) add_more(state);
  save(parts, state);
}

}  // namespace

TabularCheckpoint::TabularCheckpoint(const TabularConfiguration& c) : file_(c.settings.resumed) {
  file_->check_settings(table_header(c).at("settings"), [](const std::string&) { return false; });
  file_->read_header([this](const Json& header) { reached_ = measured_from(header.at("measured")); });
  const bool near_enough = !reached_.curve.empty() && reached_.curve.back().error <= c.stop_at_error;
  reached_.reached = reached_.reached && c.stop_at_error > 0.0 && near_enough;
  file_->read_header([&](const Json& header) {
    // Evaluations that reached the saved target also count for a lower one.
    const Json saved_target = header.at("options").value("stop_at_return", Json());
    if (!c.stop_at_return || saved_target.is_null() || *c.stop_at_return > saved_target.get<double>()) return;
    reached_.evaluations_at_target = header.at("measured").at("evaluations_at_target").get<int>();
  });
  if (reached_.evaluations_at_target >= kEvaluationsInARow) reached_.reached = true;
  if (reached_.steps > c.steps) {
    throw UsageError(
        fmt::format("{} has {} steps, and --steps is {}: give more", file_->source(), reached_.steps, c.steps));
  }
}

bool TabularCheckpoint::has_values(std::span<const float> q) const {
  std::string saved;
  file_->read_header([&saved](const Json& header) { saved = header.value("policy_checksum", ""); });
  return saved == digest_of(q);
}

TabularConfiguration going_on(TabularConfiguration c) {
  if (!c.checkpoint.resume.empty()) c.checkpoint.resumed = std::make_shared<TabularCheckpoint>(c);
  return c;
}

TabularResult reached_before(const TabularConfiguration& c) {
  return c.checkpoint.resumed ? c.checkpoint.resumed->reached() : TabularResult{};
}

void restore_state(const TabularConfiguration& c, const RunState& state) {
  if (c.checkpoint.resumed) c.checkpoint.resumed->restore(state);
}

void save_checkpoint(const TabularParts& parts, const RunState& state) {
  if (parts.result.reached) return;
  const TabularPoint& last = parts.result.curve.back();
  parts.result.output_errors.attempt_for_now([&] { write_after(parts, last.steps, last.seconds, state); });
}

void save_last_checkpoint(const TabularParts& parts, const RunState& state) {
  const TabularCheckpointSetting& setting = parts.configuration.checkpoint;
  const bool in_vain = parts.stop.load() && parts.result.steps == reached_before(parts.configuration).steps;
  if (in_vain && (!setting.resumed || std::filesystem::exists(setting.file))) return;
  if (setting.resumed && setting.resumed->reached().reached) {
    parts.result.output_errors.attempt([&] {
          setting.resumed->copy_to(setting.file);
    });
    return;
  }
  const double seconds = reached_before(parts.configuration).seconds + parts.result.seconds;
  parts.result.output_errors.attempt([&] { write_after(parts, parts.result.steps, seconds, state); });
}

void restore_shared_table(const TabularParts& parts) {
  const TabularConfiguration& c = parts.configuration;
  if (!c.checkpoint.resumed) return;
  TableStorage& storage = parts.storage;
  std::vector<std::uint64_t> steps(storage.steps.size());
  RunState state;
  state.add("values", storage.q);
  state.add("visits", storage.visits);
  if (parts.mode.asynchronous) state.add("steps", std::span(steps));
  restore_state(c, state);
  std::copy(storage.q.begin(), storage.q.end(), storage.after_sweep.begin());
  for (std::size_t worker = 0; worker < steps.size(); ++worker) storage.steps[worker].steps.store(steps[worker]);
  storage.counts[0].updates = parts.result.updates;
  storage.counts[0].received = parts.result.received;
}

void keep_shared_table(const TabularParts& parts, std::uint64_t looks,
                       const std::function<void(RunState& state)>& add_more) {
  if (parts.configuration.checkpoint.due_after(looks)) save_shared_table(parts, add_more, save_checkpoint);
}

void keep_last_shared_table(const TabularParts& parts, const std::function<void(RunState& state)>& add_more) {
  if (!parts.configuration.checkpoint.file.empty()) save_shared_table(parts, add_more, save_last_checkpoint);
}

}  // namespace prl
