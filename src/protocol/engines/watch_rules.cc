// tests/engine_rules/metrics checks these tables.
#include "protocol/engines/watch_rules.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <utility>

#include <fmt/format.h>

#include "base/document/json.h"
#include "base/result.h"

namespace dynamod::engines {

namespace {

constexpr auto kMetricRules = [] {
  using enum EngineKind;
  using enum MetricMeaning;
  return std::to_array<MetricRule>({
      {kVllm, kAdapterHistory, "vllm:lora_requests_info"},
      {kVllm, kRunning, "vllm:num_requests_running"},
      {kVllm, kWaiting, "vllm:num_requests_waiting"},
      {kVllm,
       kWaitingForCapacity,
       "vllm:num_requests_waiting_by_reason",
       R"(reason="capacity")",
       {.since = {0, 20}}},
      {kVllm, kTokens, "vllm:prompt_tokens_total"},
      {kVllm, kTokens, "vllm:generation_tokens_total"},
      {kVllm, kCacheUsage, "vllm:kv_cache_usage_perc"},
      {kVllm, kAwake, "vllm:engine_sleep_state", R"(sleep_state="awake")"},
      {kVllm, kCacheConfig, "vllm:cache_config_info"},
      {kSglang, kRunning, "sglang:num_running_reqs"},
      {kSglang, kWaiting, "sglang:num_queue_reqs"},
      {kSglang, kTokens, "sglang:realtime_tokens_total"},
      {kSglang, kTokens, "sglang:prompt_tokens_total"},
      {kSglang, kTokens, "sglang:generation_tokens_total"},
      {kSglang, kCacheUsage, "sglang:num_used_tokens"},
      {kSglang, kCacheTokens, "sglang:max_total_num_tokens"},
      {kDynamo, kInFlight, "dynamo_component_inflight_requests", R"(dynamo_endpoint="generate")"},
  });
}();

// vLLM computes such logits with one row for each token of the prompt, and its LoRA layer has one
// index for each request of the batch. On CPUs the shapes fit only if that is a single request.
constexpr auto kVllmUnbatchable = std::to_array<std::string_view>({"prompt_logprobs", "echo"});

constexpr std::array kWatchRules{
    WatchRules{.engine = EngineKind::kVllm,
               .metrics_path = "/metrics",
               .filtered_metrics_path = "/metrics/",
               .rank_label = "engine",
               .rank_header = "X-Data-Parallel-Rank",
               .sleep_path = "/is_sleeping",
               .pause_path = "/is_paused",
               .unbatchable_members = kVllmUnbatchable},
    // Its adapter slots stay mapped when it releases memory, so no load has to wait.
    WatchRules{.engine = EngineKind::kSglang,
               .metrics_path = "/metrics",
               .rank_label = "dp_rank",
               .rank_header = "X-Data-Parallel-Rank",
               .ready_path = "/ready",
               .probe_path = "/health_generate"},
    // The worker passes on its engine's metrics. The oracle does not install Dynamo.
    WatchRules{.engine = EngineKind::kDynamo,
               .metrics_path = "/metrics",
               .evidence = Evidence::kUnchecked},
    WatchRules{.engine = EngineKind::kMock}};

std::string_view without_leading_blanks(std::string_view text) {
  return text.substr(std::min(text.size(), text.find_first_not_of(" \t\r\n")));
}

// Inside a JSON string a quote is escaped, so a name between two bare quotes is never a prompt's
// text.
bool sets_member(std::string_view body, std::string_view name) {
  const std::string quoted = fmt::format(R"("{}")", name);
  for (std::size_t at = body.find(quoted); at != std::string_view::npos;
       at = body.find(quoted, at + 1)) {
    const std::string_view rest = without_leading_blanks(body.substr(at + quoted.size()));
    if (!rest.starts_with(':')) continue;
    const std::string_view value = without_leading_blanks(rest.substr(1));
    // An object is a property in the schema of a tool.
    if (!value.starts_with("null") && !value.starts_with("false") && !value.starts_with('{'))
      return true;
  }
  return false;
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

}  // namespace

std::span<const MetricRule> metric_rules() {
  return kMetricRules;
}

const MetricRule* find_metric(std::string_view name) {
  const auto* found = std::ranges::find(kMetricRules, name, &MetricRule::name);
  return found == kMetricRules.end() ? nullptr : found;
}

const WatchRules& watch_rules(EngineKind engine) {
  const auto* found = std::ranges::find(kWatchRules, engine, &WatchRules::engine);
  DYN_ASSERT(found != kWatchRules.end());
  return *found;
}

bool is_unbatchable(EngineKind engine, std::string_view body) {
  return std::ranges::any_of(watch_rules(engine).unbatchable_members,
                             [body](std::string_view name) { return sets_member(body, name); });
}

std::vector<ProbeRequest> probe_requests(const std::string& model) {
  std::vector<ProbeRequest> requests;
  const auto add = [&requests, &model](const char* path, base::json::object body) {
    body["model"] = model;
    requests.push_back({path, "application/json", base::encode_json(body)});
  };
  const base::json::object message{{"role", "user"}, {"content", "a"}};
  add("/v1/completions", {{"prompt", "a"}, {"max_tokens", 1}});
  add("/v1/chat/completions", {{"messages", base::json::array(1, message)}, {"max_tokens", 1}});
  add("/v1/embeddings", {{"input", "a"}});
  add("/v1/rerank", {{"query", "a"}, {"documents", base::json::array(1, "a")}});
  add("/v1/score", {{"text_1", "a"}, {"text_2", "a"}});
  add("/classify", {{"input", "a"}});
  add("/pooling", {{"input", "a"}});
  requests.push_back({"/v1/audio/transcriptions", "multipart/form-data; boundary=dynamod-probe",
                      transcription_form(model)});
  return requests;
}

}  // namespace dynamod::engines
