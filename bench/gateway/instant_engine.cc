// The backend of bench/gateway: vLLM's routes without a model, so that proxies are measured and not
// an engine. It answers at once, or streams one event for each request in every step, as a batch
// does.
#include <iostream>
#include <map>
#include <string>
#include <utility>

#include <CLI/CLI.hpp>
#include <fmt/format.h>

#include "base/count_guard.h"
#include "base/document/json.h"
#include "base/system/process_doors.h"
#include "http/server/server.h"

namespace dynamod::bench {
namespace {

constexpr Duration kStep = std::chrono::milliseconds(10);
// The fields that matter here stand before or after the messages, so little of a body is kept.
constexpr std::size_t kEndBytes = 1024;
constexpr std::string_view kUsage =
    R"("usage":{"prompt_tokens":250,"total_tokens":258,"completion_tokens":8,)"
    R"("prompt_tokens_details":{"cached_tokens":224}})";

Async<std::string> read_both_ends(std::unique_ptr<http::Body> body) {
  std::string ends;
  while (body) {
    CO_TRY(const std::optional<std::string> piece, co_await body->next());
    if (!piece) break;
    ends += *piece;
    if (ends.size() > 2 * kEndBytes) ends.erase(kEndBytes, ends.size() - (2 * kEndBytes));
  }
  co_return ends;
}

// The text between `key` and the next character of `ends`.
std::string_view text_after(std::string_view body, std::string_view key, std::string_view ends) {
  const std::size_t start = body.rfind(key);
  if (start == std::string_view::npos) return {};
  body.remove_prefix(start + key.size());
  return body.substr(0, body.find_first_of(ends));
}

std::string completion(std::string_view object, std::string_view model, std::string_view rest) {
  return fmt::format(R"({{"id":"chatcmpl-8f3b2c1d9e7a4b6c8d0e1f2a3b4c5d6e","object":"{}",)"
                     R"("created":1767322800,"model":"{}","choices":[{{"index":0,{}}})",
                     object, model, rest);
}

class TokenEvents final : public http::Body {
 public:
  TokenEvents(Clock& clock, std::size_t& running, std::string_view model, int count,
              bool reports_usage)
      : clock_(clock),
        running_(running),
        event_(
            "data: " +
            completion("chat.completion.chunk", model,
                       R"("delta":{"content":" token"},"logprobs":null,"finish_reason":null}])") +
            "\n\n"),
        end_(reports_usage ? fmt::format("data: {{\"choices\":[],{}}}\n\n", kUsage) : ""),
        left_(count) {}

  Async<std::optional<std::string>> next() override {
    if (left_ < 0) co_return std::nullopt;
    if (left_-- == 0) co_return end_ + "data: [DONE]\n\n";
    co_await clock_.sleep_for(kStep - clock_.now().time_since_epoch() % kStep);
    co_return event_;
  }

 private:
  Clock& clock_;
  CountGuard<std::size_t> running_;
  std::string event_;
  std::string end_;
  int left_;
};

class InstantEngine final : public http::Handler {
 public:
  InstantEngine(Clock& clock, std::string base) : clock_(clock), base_(std::move(base)) {}

  Async<http::Response> handle(http::Request request) override {
    if (request.path() == "/v1/chat/completions") return chat(std::move(request.body));
    return control(std::move(request));
  }

 private:
  Async<http::Response> chat(std::unique_ptr<http::Body> body) {
    CO_TRY(const std::string ends, co_await read_both_ends(std::move(body)));
    const std::string_view model = text_after(ends, R"("model":")", "\"");
    if (!ends.contains(R"("stream":true)")) {
      co_return http::json_response(
          200, completion("chat.completion", model,
                          std::string(
                              R"("message":{"role":"assistant","content":"Paris is the capital of )"
                              R"(France."},"logprobs":null,"finish_reason":"stop"}],)")
                              .append(kUsage)));
    }
    const int count = std::stoi(std::string(text_after(ends, R"("max_tokens":)", ",}")));
    co_return http::Response{
        .headers = {{"Content-Type", "text/event-stream; charset=utf-8"}},
        .body = std::make_unique<TokenEvents>(clock_, running_, model, count,
                                              ends.contains(R"("include_usage":true)"))};
  }

  Async<http::Response> control(http::Request request) {
    CO_TRY(const std::string text, co_await read_all(std::move(request.body), kJsonSizeMax));
    const json::value body = decode_json(text).value_or(json::value());
    const std::string name = string_at(body, "lora_name");
    if (request.path() == "/v1/models") co_return http::json_response(200, models());
    if (request.path() == "/metrics") {
      co_return http::text_response(
          200,
          fmt::format("vllm:num_requests_running {}\nvllm:num_requests_waiting 0\n", running_));
    }
    if (request.path() == "/version") co_return http::json_response(200, R"({"version":"0.32.0"})");
    if (request.path() == "/v1/load_lora_adapter") {
      if (name.empty()) co_return http::json_response(400, R"({"message":"no lora_name"})");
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
    data.push_back(json::object{{"id", base_}, {"root", base_}, {"parent", nullptr}});
    for (const auto& [name, path] : adapters_)
      data.push_back(json::object{{"id", name}, {"root", path}, {"parent", base_}});
    return encode_json(json::object{{"object", "list"}, {"data", std::move(data)}});
  }

  Clock& clock_;
  std::string base_;
  std::size_t running_ = 0;                      // streams
  std::map<std::string, std::string> adapters_;  // paths by name
};

Async<> serve(cli::ProcessDoors* doors, std::uint16_t port, std::string base) {
  CO_TRY(auto listener, http::make_tcp_listener(doors->executor, "127.0.0.1", port));
  InstantEngine engine(*doors->clock, std::move(base));
  http::Server server(doors->executor, *doors->clock, engine,
                      {.request = {.body_bytes_max = std::uint64_t{1} << 30}});
  server.listen(std::move(listener));
  co_await doors->stop->wait();
  co_await server.stop(Duration{});
  co_return Result<>{};
}

}  // namespace
}  // namespace dynamod::bench

int main(int argc, char** argv) {
  using namespace dynamod;
  CLI::App app("vLLM's routes on 127.0.0.1, without a model");
  std::uint16_t port = 0;
  std::string base;
  app.add_option("--port", port)->required();
  app.add_option("--base-model", base)->required();
  CLI11_PARSE(app, argc, argv);
  cli::ProcessDoors doors(LogLevel::kInfo);
  const Result<> served = cli::run_to_end(doors, bench::serve(&doors, port, base));
  if (!served) std::cerr << served.error().message << "\n";
  return served ? 0 : 1;
}
