// The routes are those of vLLM 0.31 and SGLang 0.5.23 and 1.0.
#include "agent/progress/engine_checks.h"

#include <utility>
#include <vector>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "protocol/inference/stream_events.h"

namespace dynamod::agent {

namespace {

// Then the probe is sent again, in case the engine has lost it. SGLang gives up after 20 s.
constexpr Duration kProbeLimit = std::chrono::seconds(30);
constexpr Duration kCountersLimit = std::chrono::seconds(5);
// vLLM asks its scheduler, which answers only between two steps.
constexpr Duration kPauseQueryLimit = std::chrono::seconds(1);

bool has_timed_out(const Result<engine::EngineAnswer>& answer) {
  return !answer && answer.error().kind == Error::Kind::kTimeout;
}

// A WAV file with 0.1 s of silence: PCM, one channel, 16 kHz, 16 bits.
std::string silent_audio() {
  using std::string_literals::operator""s;
  constexpr std::size_t kSampleBytes = 0x0c80;
  return "RIFF\xa4\x0c\0\0WAVEfmt \x10\0\0\0\1\0\1\0\x80\x3e\0\0\0\x7d\0\0\2\0\x10\0"
         "data\x80\x0c\0\0"s +
         std::string(kSampleBytes, '\0');
}

std::string transcription_form(const std::string& model) {
  return fmt::format(
      "{0}\"model\"\r\n\r\n{1}\r\n{0}\"max_completion_tokens\"\r\n\r\n1\r\n"
      "{0}\"file\"; filename=\"probe.wav\"\r\nContent-Type: audio/wav\r\n\r\n{2}\r\n"
      "--dynamod-probe--\r\n",
      "--dynamod-probe\r\nContent-Disposition: form-data; name=", model, silent_audio());
}

std::vector<http::Request> minimal_requests(const std::string& model) {
  std::vector<http::Request> requests;
  const auto add = [&requests](const char* path, const char* type, std::string body) {
    requests.push_back({"POST", path, {{"Content-Type", type}}, http::text_body(std::move(body))});
  };
  const auto add_json = [&add, &model](const char* path, json::object body) {
    body["model"] = model;
    add(path, "application/json", encode_json(body));
  };
  const json::object message{{"role", "user"}, {"content", "a"}};
  add_json("/v1/completions", {{"prompt", "a"}, {"max_tokens", 1}});
  add_json("/v1/chat/completions", {{"messages", json::array(1, message)}, {"max_tokens", 1}});
  add_json("/v1/embeddings", {{"input", "a"}});
  add_json("/v1/rerank", {{"query", "a"}, {"documents", json::array(1, "a")}});
  add_json("/v1/score", {{"text_1", "a"}, {"text_2", "a"}});
  add_json("/classify", {{"input", "a"}});
  add_json("/pooling", {{"input", "a"}});
  add("/v1/audio/transcriptions", "multipart/form-data; boundary=dynamod-probe",
      transcription_form(model));
  return requests;
}

}  // namespace

EngineChecks::EngineChecks(http::Transport& transport, Url engine, engines::EngineKind kind)
    : http_(transport, std::move(engine)), kind_(kind) {}

Task<ProbeResult> EngineChecks::probe(std::string model) {
  // SGLang chooses the request itself, and also succeeds on the output of any other request.
  if (kind_ == engines::EngineKind::kSglang) {
    const auto answer = co_await get_if_present("/health_generate", kProbeLimit);
    if (answer && answer->status == 200) co_return ProbeResult::kAnswered;
    if (answer ? answer->status == 503 : has_timed_out(answer)) co_return ProbeResult::kUnanswered;
    if (!answer || answer->status != 404) co_return ProbeResult::kRefused;
  }
  std::vector<http::Request> requests = minimal_requests(model);
  for (std::size_t tried = 0; tried < requests.size(); ++tried) {
    const std::size_t index = (accepted_probe_ + tried) % requests.size();
    const auto answer = co_await http_.call(std::move(requests[index]), kProbeLimit);
    if (has_timed_out(answer)) co_return ProbeResult::kUnanswered;
    if (!answer || answer->status == 429 || answer->status == 503) break;
    if (answer->status != 200 || !inference::is_model_output(answer->body)) continue;
    accepted_probe_ = index;
    co_return ProbeResult::kAnswered;
  }
  co_return ProbeResult::kRefused;
}

Task<std::optional<EngineCounters>> EngineChecks::read_counters() {
  const auto metrics = co_await get_if_present("/metrics", kCountersLimit);
  if (metrics && metrics->status == 200) co_return read_engine_counters(metrics->body);
  const auto models = co_await http_.get(engine::kModelsPath, kCountersLimit);
  if (has_timed_out(models)) co_return std::nullopt;
  co_return EngineCounters();
}

Task<PauseReport> EngineChecks::read_pause() {
  if (kind_ == engines::EngineKind::kSglang) {
    const auto answer = co_await get_if_present("/ready", kPauseQueryLimit);
    if (has_timed_out(answer)) co_return PauseReport::kNoAnswer;
    const bool is_unready = answer && answer->status == 503;
    co_return is_unready ? PauseReport::kPausedOrUnhealthy : PauseReport::kRunning;
  }
  for (const char* question : {"is_sleeping", "is_paused"}) {
    const auto answer = co_await get_if_present(std::string("/") + question, kPauseQueryLimit);
    if (has_timed_out(answer)) co_return PauseReport::kNoAnswer;
    if (!answer || answer->status != 200) continue;
    const json::value body = decode_json(answer->body).value_or(json::value());
    if (body.is_object() && true_in(body.get_object(), question)) co_return PauseReport::kPaused;
  }
  co_return PauseReport::kRunning;
}

Async<engine::EngineAnswer> EngineChecks::get_if_present(std::string path, Duration limit) {
  if (missing_routes_.contains(path)) co_return engine::EngineAnswer{404, ""};
  Result<engine::EngineAnswer> answer = co_await http_.get(path, limit);
  if (answer && answer->status == 404) missing_routes_.insert(std::move(path));
  co_return answer;
}

}  // namespace dynamod::agent
