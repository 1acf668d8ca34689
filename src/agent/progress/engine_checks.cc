// The routes and requests come from protocol/engines/watch_rules.h.
#include "agent/progress/engine_checks.h"

#include <array>
#include <utility>
#include <vector>

#include "protocol/inference/stream_events.h"

namespace dynamod::agent {

namespace {

// Then the probe is sent again, in case the engine has lost it. SGLang gives up after 20 s.
constexpr Duration kProbeLimit = std::chrono::seconds(30);
constexpr Duration kSilenceLimit = std::chrono::seconds(5);
// vLLM asks its scheduler, which answers only between two steps.
constexpr Duration kPauseQueryLimit = std::chrono::seconds(1);

bool has_timed_out(const Result<engine::EngineAnswer>& answer) {
  return !answer && answer.error().is_timeout();
}

}  // namespace

EngineChecks::EngineChecks(http::Transport& transport, Url engine, engines::EngineKind kind)
    : http_(transport, std::move(engine)), rules_(engines::watch_rules(kind)) {}

Task<ProbeResult> EngineChecks::probe(std::string model, worker::Rank rank) {
  if (!rank) {  // else another rank's output would answer it
    const auto answer = co_await get_if_present(rules_.probe_path, kProbeLimit);
    if (answer && answer->status == 200) co_return ProbeResult::kAnswered;
    if (answer ? answer->status == 503 : has_timed_out(answer)) co_return ProbeResult::kUnanswered;
    if (!answer || answer->status != 404) co_return ProbeResult::kRefused;
  }
  std::vector<engines::ProbeRequest> requests = engines::probe_requests(model);
  for (std::size_t tried = 0; tried < requests.size(); ++tried) {
    const std::size_t index = (accepted_probe_ + tried) % requests.size();
    engines::ProbeRequest& probe = requests[index];
    http::Request request{"POST",
                          std::move(probe.path),
                          {{"Content-Type", probe.content_type}},
                          http::text_body(std::move(probe.body))};
    if (rank) request.headers.set(rules_.rank_header, std::to_string(*rank));
    const auto answer = co_await http_.call(std::move(request), kProbeLimit);
    if (has_timed_out(answer)) co_return ProbeResult::kUnanswered;
    if (!answer || answer->status == 429 || answer->status == 503) break;
    if (answer->status != 200 || !inference::is_model_output(answer->body)) continue;
    accepted_probe_ = index;
    co_return ProbeResult::kAnswered;
  }
  co_return ProbeResult::kRefused;
}

Task<bool> EngineChecks::is_silent() {
  const auto models = co_await http_.get(engine::kModelsPath, kSilenceLimit);
  co_return has_timed_out(models);
}

Task<PauseReport> EngineChecks::read_pause() {
  if (!rules_.ready_path.empty()) {
    const auto answer = co_await get_if_present(rules_.ready_path, kPauseQueryLimit);
    if (has_timed_out(answer)) co_return PauseReport::kNoAnswer;
    const bool is_unready = answer && answer->status == 503;
    co_return is_unready ? PauseReport::kPausedOrUnhealthy : PauseReport::kRunning;
  }
  const std::array paths{rules_.sleep_path, rules_.pause_path};
  for (const std::string_view path : paths) {
    const auto answer = co_await get_if_present(path, kPauseQueryLimit);
    if (has_timed_out(answer)) co_return PauseReport::kNoAnswer;
    if (answer && engine::says_yes(path, *answer)) co_return PauseReport::kPaused;
  }
  co_return PauseReport::kRunning;
}

Async<engine::EngineAnswer> EngineChecks::get_if_present(std::string_view route, Duration limit) {
  std::string path(route);
  if (path.empty() || missing_routes_.contains(path)) co_return engine::EngineAnswer{404, ""};
  Result<engine::EngineAnswer> answer = co_await http_.get(path, limit);
  if (answer && answer->status == 404) missing_routes_.insert(std::move(path));
  co_return answer;
}

}  // namespace dynamod::agent
