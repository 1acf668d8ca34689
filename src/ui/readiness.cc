// Selections from the watched objects, and from a log.
#include "ui/readiness.h"

#include <algorithm>
#include <ranges>

#include <fmt/format.h>

#include "base/text/ascii.h"
#include "base/text/utf8.h"
#include "ui/view_text.h"

namespace dynamod::cli {

namespace {

constexpr std::size_t kReportedObjectsMax = 20;
constexpr std::size_t kExcerptLastLines = 10;
constexpr std::size_t kExcerptCausesMax = 3;
constexpr std::size_t kExcerptLineBytesMax = 500;

bool names_an_exception(std::string_view line) {
  return line.contains("Error: ") || line.contains("Exception: ") || line.contains("panicked at");
}

}  // namespace

ObjectKeys objects_to_await(const ObjectWatch::Objects& objects) {
  ObjectKeys keys;
  for (const auto& [key, object] : objects) {
    const bool runs_once = key.first == "Pod" || key.first == "Job";
    if (runs_once && (object.has_owner || object.state.progress == Progress::kFailed)) continue;
    if (key.first != "DynamoModel") keys.insert(key);
  }
  return keys;
}

Progress ModelsWait::step(const ObjectWatch::Objects& objects, const ObjectKeys& models,
                          SteadyTime now) {
  Progress progress = Progress::kReady;
  for (const ObjectWatch::Key& key : models) {
    const auto found = objects.find(key);
    if (found == objects.end() || found->second.state.progress == Progress::kReady) continue;
    const ObjectState& state = found->second.state;
    const bool has_failed =
        state.progress == Progress::kFailed || waits_[key].gives_up(state.reason, patience_, now);
    progress =
        has_failed && progress != Progress::kWaiting ? Progress::kFailed : Progress::kWaiting;
  }
  return progress;
}

std::vector<ObjectWatch::Key> crash_looping_pods(const ObjectWatch::Objects& objects) {
  std::vector<ObjectWatch::Key> pods;
  for (const auto& [key, object] : objects) {
    if (!object.state.crashing_container.empty() && object.state.restarts > object.restarts_before)
      pods.push_back(key);
  }
  return pods;
}

std::string unready_report(const ObjectWatch::Objects& objects, const ObjectKeys& keys,
                           const std::string& own_namespace) {
  std::string text;
  std::size_t count = 0;
  for (const ObjectWatch::Key& key : keys) {
    const auto found = objects.find(key);
    if (found != objects.end() && found->second.state.progress == Progress::kReady) continue;
    if (++count > kReportedObjectsMax) continue;
    text += fmt::format("  {}: {}\n", object_name(key, own_namespace),
                        found == objects.end() ? "not there" : found->second.state.text);
  }
  if (count > kReportedObjectsMax)
    text += fmt::format("  and {} more\n", count - kReportedObjectsMax);
  return text;
}

std::string crash_excerpt(std::string_view log) {
  std::vector<std::string_view> lines;
  for (const auto part : std::views::split(log, '\n')) {
    const std::string_view line(part.begin(), part.end());
    if (!trimmed(line).empty()) lines.push_back(cut_utf8(line, kExcerptLineBytesMax));
  }
  const std::size_t tail = lines.size() - std::min(lines.size(), kExcerptLastLines);
  std::string text;
  std::size_t causes = 0;
  for (std::size_t i = 0; i < lines.size(); ++i) {
    if (i == tail && causes > 0) text += "    ...\n";
    if (i >= tail || (names_an_exception(lines[i]) && ++causes <= kExcerptCausesMax))
      text += fmt::format("    {}\n", lines[i]);
  }
  return text;
}

}  // namespace dynamod::cli
