// The client of bench/gateway: sends chat requests, as fast as they are answered or at a fixed
// rate, checks every answer, and prints one line of JSON. At a fixed rate, latency counts from the
// time at which a request was due, so a stall is not hidden by the requests that it delays.
#include <algorithm>
#include <ctime>
#include <iostream>
#include <map>
#include <string>
#include <vector>

#include <CLI/CLI.hpp>
#include <fmt/format.h>

#include "base/document/json.h"
#include "base/system/process_doors.h"
#include "base/task_group.h"
#include "http/buffered_body.h"
#include "http/client/curl_transport.h"
#include "http/client/pooled_transport.h"

namespace dynamod::bench {
namespace {

struct LoadOptions {
  std::string url;
  std::vector<std::string> models;  // asked for in turn
  std::size_t requests = 1;
  std::size_t connections = 1;
  std::size_t body_bytes = 1000;
  double rate = 0;  // requests a second; 0 is as fast as they are answered
  int events = 0;   // of each answer; 0 is not streamed
  int deadline_seconds = 120;
  bool curl = false;
};

// Everything before the model's name, which is last. The prose has escapes and UTF-8, as prompts
// do.
std::string body_before_model(const LoadOptions& options) {
  constexpr std::string_view kSentence =
      R"(The customer wrote: \"My order from the café has not arrived.\" Read the history below )"
      R"(and answer in two sentences, politely and without promising a refund.\n)";
  std::string body = R"({"messages":[{"role":"user","content":")";
  while (body.size() + kSentence.size() < options.body_bytes) body += kSentence;
  return body + fmt::format(R"("}}],"temperature":0.7,"max_tokens":{},"stream":{},"model":")",
                            std::max(options.events, 1), options.events > 0);
}

std::size_t count_of(std::string_view text, std::string_view part) {
  std::size_t count = 0;
  for (auto at = text.find(part); at != std::string_view::npos; at = text.find(part, at + 1))
    ++count;
  return count;
}

double microseconds(Duration duration) {
  return std::chrono::duration<double, std::micro>(duration).count();
}

class Load {
 public:
  Load(Clock& clock, http::Transport& transport, Url url, LoadOptions options)
      : clock_(clock),
        transport_(transport),
        url_(std::move(url)),
        options_(std::move(options)),
        body_(body_before_model(options_)),
        start_(clock.now()) {}

  // One connection's share of the requests.
  Async<> run() {
    while (sent_ < options_.requests) {
      const std::size_t number = sent_++;
      SteadyTime due = clock_.now();
      if (options_.rate > 0) {
        const std::chrono::duration<double> offset(static_cast<double>(number) / options_.rate);
        due = start_ + std::chrono::duration_cast<Duration>(offset);
        co_await clock_.sleep_until(due);
      }
      const Result<std::string> outcome =
          co_await ask(options_.models[number % options_.models.size()]);
      ++outcomes_[outcome ? *outcome : "failed: " + outcome.error().message];
      if (!outcome || !outcome->starts_with("ok"))
        last_failure_ = std::max(last_failure_, due - start_);
      latencies_.push_back(clock_.now() - due);
    }
    co_return Result<>{};
  }

  [[nodiscard]] json::object report() {
    std::ranges::sort(latencies_);
    const auto percentile = [this](std::size_t percent) {
      return microseconds(latencies_[(latencies_.size() - 1) * percent / 100]);
    };
    return {{"seconds", microseconds(clock_.now() - start_) / 1e6},
            {"cpu_seconds", static_cast<double>(std::clock()) / CLOCKS_PER_SEC},
            {"p50_us", percentile(50)},
            {"p99_us", percentile(99)},
            {"last_failure_seconds", microseconds(last_failure_) / 1e6},
            {"outcomes", json::value_from(outcomes_)}};
  }

 private:
  // Returns "ok" with the x-dynamod-load header if there is one, or a refusal's status and message.
  Async<std::string> ask(std::string model) {
    http::Request request{.method = "POST",
                          .target = "/v1/chat/completions",
                          .headers = {{"Accept", "application/json"},
                                      {"Authorization", "Bearer sk-bench"},
                                      {"Content-Type", "application/json"},
                                      {"User-Agent", "inference_load"}},
                          .body = body_.open({.offset = body_.size(), .text = model + "\"}"})};
    const http::SendOptions limits{.deadline = std::chrono::seconds(options_.deadline_seconds)};
    CO_TRY(http::Response response, co_await transport_.send(url_, std::move(request), limits));
    CO_TRY(const std::string answer, co_await read_all(std::move(response.body), SIZE_MAX));
    if (response.status != 200) {
      const std::string message =
          string_at(decode_json(answer).value_or(json::value()), "error.message");
      co_return fmt::format("status {}{}{}", response.status, message.empty() ? "" : ": ", message);
    }
    const auto wanted = static_cast<std::size_t>(std::max(options_.events, 1));
    if (count_of(answer, fmt::format(R"("model":"{}")", model)) != wanted ||
        (options_.events > 0 && !answer.ends_with("data: [DONE]\n\n")))
      co_return "wrong answer";
    const auto load = response.headers.find("x-dynamod-load");
    co_return load ? fmt::format("ok {}", *load) : "ok";
  }

  Clock& clock_;
  http::Transport& transport_;
  Url url_;
  LoadOptions options_;
  http::BufferedBody body_;
  SteadyTime start_;
  std::size_t sent_ = 0;
  Duration last_failure_{};  // when the last failed request was due, from the start
  std::vector<Duration> latencies_;
  std::map<std::string, std::size_t> outcomes_;
};

Async<> generate(cli::ProcessDoors* doors, LoadOptions options) {
  CO_TRY(const Url url, parse_url(options.url));
  const auto dialer = http::make_tcp_dialer(doors->executor);
  http::PooledTransport pooled(doors->executor, *doors->clock, *dialer);
  std::unique_ptr<http::Transport> curl;
  if (options.curl) {
    curl = http::make_curl_transport(doors->executor, *doors->clock,
                                     {.proxy = http::ProxyPolicy::kNone,
                                      .max_connections = options.connections,
                                      .idle_connections = options.connections});
  }
  Load load(*doors->clock, curl ? *curl : pooled, url, options);
  TaskGroup connections(doors->executor);
  for (std::size_t i = 0; i < options.connections; ++i) connections.spawn("load", load.run());
  co_await connections.wait_idle();
  std::cout << encode_json(load.report()) << "\n";
  co_await pooled.stop();
  co_return Result<>{};
}

}  // namespace
}  // namespace dynamod::bench

int main(int argc, char** argv) {
  using namespace dynamod;
  CLI::App app("Sends chat requests, checks the answers and prints their latency");
  bench::LoadOptions options;
  app.add_option("--url", options.url)->required();
  app.add_option("--models", options.models, "asked for in turn")->required();
  app.add_option("--requests", options.requests)->check(CLI::PositiveNumber);
  app.add_option("--connections", options.connections)->check(CLI::PositiveNumber);
  app.add_option("--body-bytes", options.body_bytes);
  app.add_option("--rate", options.rate, "requests a second; 0 is as fast as they are answered");
  app.add_option("--events", options.events, "of each answer; 0 is not streamed");
  app.add_option("--deadline", options.deadline_seconds, "seconds after which a request fails");
  app.add_flag("--curl", options.curl, "use the libcurl transport instead of the pooled one");
  CLI11_PARSE(app, argc, argv);
  cli::ProcessDoors doors(LogLevel::kInfo);
  const Result<> ended = cli::run_to_end(doors, bench::generate(&doors, options));
  if (!ended) std::cerr << ended.error().message << "\n";
  return ended ? 0 : 1;
}
