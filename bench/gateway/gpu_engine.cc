// The backend of bench/gateway: vLLM's routes in front of a model of its scheduler. With --instant
// no work takes time, so that proxies are measured and not an engine.
#include <algorithm>
#include <cstring>
#include <iostream>
#include <map>
#include <string>
#include <utility>

#include <CLI/CLI.hpp>
#include <boost/container_hash/hash.hpp>
#include <fmt/format.h>

#include "base/document/json.h"
#include "base/notifier.h"
#include "base/system/process_doors.h"
#include "base/text/number.h"
#include "bench/gateway/gpu_scheduler.h"
#include "http/server/server.h"

namespace dynamod::bench {
namespace {

constexpr std::size_t kBytesPerToken = 4;

struct EngineOptions {
  std::uint16_t port = 0;
  std::string base;
  GpuOptions gpu;
  double request_us = 500;  // of the HTTP server's one thread
  bool is_instant = false;
  bool is_sparse = false;
  bool has_free_lora = false;
};

Duration from_microseconds(double count) {
  return std::chrono::round<Duration>(std::chrono::duration<double, std::micro>(count));
}

// The text between the last `key` and the next character of `ends`.
std::string_view text_after(std::string_view body, std::string_view key, std::string_view ends) {
  const std::size_t start = body.rfind(key);
  if (start == std::string_view::npos) return {};
  body.remove_prefix(start + key.size());
  return body.substr(0, body.find_first_of(ends));
}

std::vector<std::uint64_t> blocks_of(std::string_view model, std::string_view prompt) {
  constexpr std::size_t kBytes = kBlockTokens * kBytesPerToken;
  std::vector<std::uint64_t> blocks;
  std::size_t chain = std::hash<std::string_view>()(model);
  for (; prompt.size() >= kBytes; prompt.remove_prefix(kBytes)) {
    boost::hash_combine(chain, std::hash<std::string_view>()(prompt.substr(0, kBytes)));
    blocks.push_back(chain);
  }
  return blocks;
}

// Each four bytes of the prompt are one token. The IDs are below the size of Llama's vocabulary.
std::string rendered(std::string_view prompt) {
  std::string text = R"({"token_ids":[1)";
  for (; prompt.size() >= kBytesPerToken; prompt.remove_prefix(kBytesPerToken)) {
    std::uint32_t bytes = 0;
    std::memcpy(&bytes, prompt.data(), sizeof bytes);
    text += ',';
    text += std::to_string(bytes % 127'997);
  }
  return text + "]}";
}

std::string completion(std::string_view object, std::string_view model, std::string_view rest) {
  return fmt::format(R"({{"id":"chatcmpl-8f3b2c1d9e7a4b6c8d0e1f2a3b4c5d6e","object":"{}",)"
                     R"("created":1767322800,"model":"{}","choices":[{{"index":0,{}}})",
                     object, model, rest);
}

std::string usage_of(const Sequence& sequence) {
  return fmt::format(R"("usage":{{"prompt_tokens":{},"total_tokens":{},"completion_tokens":{}}})",
                     sequence.prompt, sequence.prompt + sequence.wanted, sequence.wanted);
}

// A request whose caller leaves is aborted.
class Generation {
 public:
  explicit Generation(SequencePtr sequence) : sequence_(std::move(sequence)) {}

  Generation(const Generation&) = delete;
  Generation& operator=(const Generation&) = delete;

  ~Generation() { sequence_->is_aborted = true; }

  [[nodiscard]] Sequence* operator->() const { return sequence_.get(); }

 private:
  SequencePtr sequence_;
};

class TokenEvents final : public http::Body {
 public:
  TokenEvents(const SequencePtr& sequence, std::string_view model, bool reports_usage)
      : generation_(sequence),
        event_(
            "data: " +
            completion("chat.completion.chunk", model,
                       R"("delta":{"content":" token"},"logprobs":null,"finish_reason":null}])") +
            "\n\n"),
        end_((reports_usage ? fmt::format("data: {{\"choices\":[],{}}}\n\n", usage_of(*sequence))
                            : "") +
             "data: [DONE]\n\n") {}

  Async<std::optional<std::string>> next() override {
    if (sent_ == generation_->wanted) {
      if (end_.empty()) co_return std::nullopt;
      co_return std::exchange(end_, {});
    }
    while (generation_->output <= sent_) co_await generation_->changed.wait();
    sent_ = generation_->reports_each_token ? sent_ + 1 : generation_->output;
    co_return event_;
  }

 private:
  Generation generation_;
  std::string event_;
  std::string end_;
  std::size_t sent_ = 0;
};

class GpuEngine final : public http::Handler {
 public:
  GpuEngine(const Executor& executor, Clock& clock, const EngineOptions& options)
      : clock_(clock), options_(options), scheduler_(options.gpu), work_(executor) {}

  Async<http::Response> handle(http::Request request) override {
    if (request.path() == "/v1/chat/completions") return chat(std::move(request.body));
    if (request.path() == "/v1/chat/completions/render") return render(std::move(request.body));
    return control(std::move(request));
  }

  // Steps end at computed times, so a busy machine does not slow the engine.
  Async<> run_steps() {
    for (;;) {
      while (scheduler_.is_idle()) {
        co_await work_.wait();
        gpu_free_at_ = std::max(gpu_free_at_, clock_.now());
      }
      gpu_free_at_ += from_microseconds(scheduler_.begin_step());
      co_await clock_.sleep_until(gpu_free_at_);
      scheduler_.end_step();
    }
  }

 private:
  Async<http::Response> chat(std::unique_ptr<http::Body> body) {
    CO_TRY(std::string text, co_await read_all(std::move(body), SIZE_MAX));
    const std::string model(text_after(text, R"("model":")", "\""));
    const bool is_stream = text_after(text, R"("stream":)", ",}") == "true";
    const bool reports_usage = is_stream && text.contains(R"("include_usage":true)");
    const auto sequence = std::make_shared<Sequence>();
    sequence->prompt = (text.size() / kBytesPerToken) + 1;
    sequence->wanted =
        parse_number<std::size_t>(text_after(text, R"("max_tokens":)", ",}")).value_or(1);
    sequence->reports_each_token = is_stream && !options_.is_sparse;
    if (!options_.is_instant) {
      if (model != options_.base) sequence->adapter = model;
      sequence->blocks = blocks_of(model, text_after(text, R"("content":")", "\""));
      co_await clock_.sleep_until(occupy_server());
    }
    std::string().swap(text);
    if (is_stream || !options_.is_instant) {
      scheduler_.add(sequence);
      work_.notify();
    }
    if (is_stream) {
      co_return http::Response{
          .headers = {{"Content-Type", "text/event-stream; charset=utf-8"}},
          .body = std::make_unique<TokenEvents>(sequence, model, reports_usage)};
    }
    const Generation generation(sequence);
    while (!options_.is_instant && generation->output < generation->wanted)
      co_await generation->changed.wait();
    co_return http::json_response(
        200, completion("chat.completion", model,
                        R"("message":{"role":"assistant","content":"Paris is the capital of )"
                        R"(France."},"logprobs":null,"finish_reason":"stop"}],)" +
                            usage_of(*sequence)));
  }

  // vllm-router's policy cache_aware matches prefixes only if the engines tokenize for it.
  Async<http::Response> render(std::unique_ptr<http::Body> body) {
    CO_TRY(const std::string text, co_await read_all(std::move(body), SIZE_MAX));
    if (!options_.is_instant) co_await clock_.sleep_until(occupy_server());
    co_return http::json_response(200, rendered(text_after(text, R"("content":")", "\"")));
  }

  // Returns the time at which the HTTP server has handled one more request.
  [[nodiscard]] SteadyTime occupy_server() {
    server_free_at_ =
        std::max(server_free_at_, clock_.now()) + from_microseconds(options_.request_us);
    return server_free_at_;
  }

  Async<http::Response> control(http::Request request) {
    CO_TRY(const std::string text, co_await read_all(std::move(request.body), kJsonSizeMax));
    const json::value body = decode_json(text).value_or(json::value());
    const std::string name = string_at(body, "lora_name");
    if (request.path() == "/v1/models") co_return http::json_response(200, models());
    if (request.path() == "/metrics") co_return http::text_response(200, metrics());
    if (request.path() == "/version") co_return http::json_response(200, R"({"version":"0.32.0"})");
    if (request.path() == "/v1/load_lora_adapter") {
      if (name.empty()) co_return http::json_response(400, R"({"message":"no lora_name"})");
      if (!options_.is_instant) {
        gpu_free_at_ =
            std::max(gpu_free_at_, clock_.now()) + from_microseconds(scheduler_.use_adapter(name));
        co_await clock_.sleep_until(gpu_free_at_);
      }
      adapters_[name] = string_at(body, "lora_path");
    } else if (request.path() == "/v1/unload_lora_adapter") {
      adapters_.erase(name);
    } else if (request.path() != "/health") {
      co_return http::json_response(404, R"({"detail":"Not Found"})");
    }
    co_return http::text_response(200, "");
  }

  [[nodiscard]] std::string models() const {
    json::array data;
    data.push_back(
        json::object{{"id", options_.base}, {"root", options_.base}, {"parent", nullptr}});
    for (const auto& [name, path] : adapters_)
      data.push_back(json::object{{"id", name}, {"root", path}, {"parent", options_.base}});
    return encode_json(json::object{{"object", "list"}, {"data", std::move(data)}});
  }

  // The last line is not vLLM's.
  [[nodiscard]] std::string metrics() const {
    const GpuCounters& counters = scheduler_.counters();
    return fmt::format(R"(vllm:num_requests_running {}
vllm:num_requests_waiting {}
vllm:num_requests_waiting_by_reason{{reason="capacity"}} {}
vllm:num_requests_waiting_by_reason{{reason="deferred"}} {}
vllm:prompt_tokens_total {}
vllm:prefix_cache_hits_total {}
vllm:generation_tokens_total {}
vllm:cache_config_info{{block_size="16",enable_prefix_caching="True",num_gpu_blocks="{}"}} 1
bench:adapter_loads_total {}
)",
                       counters.running, counters.waiting, counters.waiting - counters.deferred,
                       counters.deferred, counters.prompt_tokens, counters.cached_tokens,
                       counters.output_tokens, options_.gpu.usable_cache_tokens() / 16,
                       counters.loads);
  }

  Clock& clock_;
  const EngineOptions& options_;
  GpuScheduler scheduler_;
  Notifier work_;
  SteadyTime gpu_free_at_ = {};
  SteadyTime server_free_at_ = {};
  std::map<std::string, std::string> adapters_;  // paths by name
};

Async<> serve(cli::ProcessDoors* doors, EngineOptions options) {
  CO_TRY(auto listener, http::make_tcp_listener(doors->executor, "127.0.0.1", options.port));
  GpuEngine engine(doors->executor, *doors->clock, options);
  http::Server server(
      doors->executor, *doors->clock, engine,
      {.request = {.body_bytes_max = std::uint64_t{1} << 30}, .connections_max = SIZE_MAX});
  server.listen(std::move(listener));
  TaskGroup steps(doors->executor);
  steps.spawn("steps", engine.run_steps());
  co_await doors->stop->wait();
  co_await server.stop(Duration{});
  co_await steps.stop();
  co_return Result<>{};
}

}  // namespace
}  // namespace dynamod::bench

int main(int argc, char** argv) {
  using namespace dynamod;
  CLI::App app("vLLM's routes on 127.0.0.1, with a model of its scheduler; any name is an adapter");
  bench::EngineOptions options;
  app.add_option("--port", options.port)->required();
  app.add_option("--base-model", options.base)->required();
  app.add_option("--cache-tokens", options.gpu.cache_tokens);
  app.add_option("--sequences", options.gpu.sequences);
  app.add_option("--batch-slots", options.gpu.batch_slots);
  app.add_option("--host-slots", options.gpu.host_slots);
  app.add_option("--step-us", options.gpu.step_us, "the time of a step without tokens");
  app.add_option("--token-us", options.gpu.token_us, "for each token that a step computes");
  app.add_option("--context-us", options.gpu.context_us, "for each token that a step reads");
  app.add_flag("--free-lora", options.has_free_lora, "batch slots and swaps cost nothing");
  app.add_flag("--sparse", options.is_sparse, "stream only the first and the last token");
  app.add_flag("--instant", options.is_instant, "answer at once, or stream a token every 10 ms");
  CLI11_PARSE(app, argc, argv);
  if (options.is_instant) {
    options.gpu = {.sequences = SIZE_MAX,
                   .step_tokens = SIZE_MAX,
                   .cache_tokens = 100'000'000,
                   .step_us = 10'000,
                   .token_us = 0,
                   .context_us = 0};
  }
  if (options.is_instant || options.has_free_lora) options.gpu.lora = bench::kFreeLora;
  if (options.gpu.slot_tokens() >= options.gpu.cache_tokens) {
    std::cerr << "--batch-slots leaves no KV cache; lower it, or raise --cache-tokens\n";
    return 2;
  }
  cli::ProcessDoors doors(LogLevel::kInfo);
  const Result<> served = cli::run_to_end(doors, bench::serve(&doors, options));
  if (!served) std::cerr << served.error().message << "\n";
  return served ? 0 : 1;
}
