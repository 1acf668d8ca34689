// One pass over the objects.
#include "ui/model_summary.h"

#include <algorithm>
#include <string>

#include <fmt/format.h>

namespace dynamod::cli {

namespace {

constexpr std::string_view kModelKind = "DynamoModel";
constexpr std::size_t kListedFailuresMax = 5;
constexpr std::size_t kListedWarningsMax = 5;

bool is_model_entry(const ObjectWatch::Objects::value_type& entry) {
  return entry.first.first == kModelKind;
}

}  // namespace

ObjectWatch::Objects summarize_models(const ObjectWatch::Objects& objects) {
  const auto total = static_cast<std::size_t>(std::ranges::count_if(objects, is_model_entry));
  if (total <= kListedModelsMax) return objects;
  ObjectWatch::Objects shown;
  std::size_t ready = 0;
  std::size_t failed = 0;
  std::size_t warned = 0;
  const WatchedObject* waiting = nullptr;  // the one that has waited longest
  WatchedObject summary;
  for (const auto& entry : objects) {
    const WatchedObject& object = entry.second;
    if (!is_model_entry(entry)) {
      shown.insert(entry);
      continue;
    }
    summary.since = std::max(summary.since, object.since);
    if (object.state.progress == Progress::kReady) {
      ++ready;
      if (object.state.has_warning && ++warned <= kListedWarningsMax) shown.insert(entry);
    } else if (object.state.progress == Progress::kFailed) {
      if (++failed <= kListedFailuresMax) shown.insert(entry);
    } else if (waiting == nullptr || object.since < waiting->since) {
      waiting = &object;
    }
  }
  summary.state.text =
      ready == total ? fmt::format("all {} models", total)
                     : fmt::format("{} % of {} models ready", 10 * (10 * ready / total), total);
  summary.state.progress = Progress::kReady;
  if (waiting != nullptr) {
    summary.state.progress = Progress::kWaiting;
    if (ready == 0) summary.state.text += ": " + waiting->state.text;
  }
  // While models still become ready, this count would give a log one line for each.
  if (warned > 0 && waiting == nullptr)
    summary.state.text += fmt::format("; {} with a warning", warned);
  if (failed > 0) {
    summary.state.progress = Progress::kFailed;
    summary.state.text += fmt::format("; {} failed", failed);
  }
  shown[{std::string(kModelKind), {.name = "*"}}] = std::move(summary);
  return shown;
}

}  // namespace dynamod::cli
