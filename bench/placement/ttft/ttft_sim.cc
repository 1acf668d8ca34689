// A discrete-event simulation of the time to the first token under one router. Reads requests from
// standard input in order of arrival, one "ARRIVAL ADAPTER PROMPT_TOKENS OUTPUT_TOKENS BLOCK..."
// for each line. A block's number stands for the whole prompt up to its end. Prints what the last
// two thirds of the requests met, as JSON.
#include <algorithm>
#include <cstdint>
#include <iostream>
#include <optional>
#include <span>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include <CLI/CLI.hpp>
#include <malloc.h>

#include "bench/placement/ttft/routers.h"
#include "protocol/placement/rendezvous.h"

namespace dynamod::bench {

namespace {

constexpr double kInTimeSeconds = 0.5;

struct TtftOptions {
  std::string router = "dynamod";
  std::size_t workers = 16;
  std::size_t gateways = 1;
  double speed = 1;
  bool encodes_updates = false;
  EngineOptions engine = {};
};

std::uint64_t mixed(std::uint64_t first, std::uint64_t second) {
  return placement::rendezvous_score(placement::rendezvous_score(first, 1), second);
}

std::optional<Request> parse_request(const std::string& line, const TtftOptions& options) {
  std::istringstream words(line);
  Request request;
  words >> request.arrival >> request.adapter >> request.prompt_tokens >> request.output_tokens;
  std::vector<std::uint64_t> numbers;
  for (std::uint64_t number = 0; words >> number;) numbers.push_back(number);
  const std::uint64_t block_tokens = options.engine.block_tokens;
  if (!words.eof() || request.prompt_tokens == 0 ||
      numbers.size() * block_tokens < request.prompt_tokens) {
    return std::nullopt;
  }
  request.arrival /= options.speed;
  for (const std::uint64_t number : numbers)
    request.blocks.push_back(mixed(number, request.adapter));
  placement::Prompt& prompt = request.prompt;
  prompt.size_bytes = std::uint64_t{request.prompt_tokens} * kBytesPerToken;
  for (std::uint64_t end = placement::kBlockBytes;
       end <= prompt.size_bytes && prompt.blocks.size() < placement::kPromptBlocksMax;
       end += placement::kBlockBytes) {
    prompt.blocks.push_back(mixed(numbers[(end - 1) / kBytesPerToken / block_tokens], end));
  }
  return request;
}

json::object summary_of(std::span<const Request> requests) {
  std::vector<double> seconds;
  double total_seconds = 0;
  double tokens = 0;
  double cached = 0;
  double misses = 0;
  double downloads = 0;
  double in_time = 0;
  for (const Request& request : requests) {
    seconds.push_back(request.first_token_seconds);
    total_seconds += request.first_token_seconds;
    tokens += request.prompt_tokens;
    cached += request.cached_tokens;
    misses += request.was_loaded ? 0 : 1;
    in_time += request.first_token_seconds <= kInTimeSeconds ? 1 : 0;
    downloads += request.was_on_disk ? 0 : 1;
  }
  std::ranges::sort(seconds);
  const auto count = static_cast<double>(seconds.size());
  return {{"mean", total_seconds / count},
          {"p90", seconds[seconds.size() * 90 / 100]},
          {"p99", seconds[seconds.size() * 99 / 100]},
          {"in_time", in_time / count},
          {"cached", cached / tokens},
          {"misses", misses / count},
          {"downloads", downloads / count}};
}

double allocated_bytes() {
#if __GLIBC_PREREQ(2, 33)
  const auto usage = ::mallinfo2();
#else
  const auto usage = ::mallinfo();
#endif
  return static_cast<double>(usage.uordblks) + static_cast<double>(usage.hblkhd);
}

json::object simulate(const TtftOptions& options, std::vector<Request>& requests) {
  Events events;
  std::deque<Engine> engines;
  for (std::size_t index = 0; index < options.workers; ++index) {
    engines.emplace_back(index, options.engine, events);
  }
  const Cluster cluster{events, engines, options.engine};
  const Updates updates = options.encodes_updates ? Updates::kEncoded : Updates::kPassed;
  std::unique_ptr<Router> router = options.router == "dynamod"
                                       ? make_gateway_router(cluster, options.gateways, updates)
                                       : make_model_router(cluster, options.router);
  for (Engine& engine : engines) engine.start(*router);
  json::object at_last_arrival;
  for (Request& request : requests) {
    events.after(request.arrival, [&router, &request] { router->route(request); });
  }
  events.after(requests.back().arrival, [&] { router->add_results(at_last_arrival); });
  const auto is_busy = [](const Engine& engine) { return engine.requests() > 0; };
  while (events.now() <= requests.back().arrival || std::ranges::any_of(engines, is_busy)) {
    events.run_next();
  }
  json::object results = summary_of(std::span(requests).subspan(requests.size() / 3));
  results.insert(at_last_arrival.begin(), at_last_arrival.end());
  const auto count = static_cast<double>(requests.size());
  results["requests_per_second"] = count / requests.back().arrival;
  double loads = 0;
  for (const Engine& engine : engines) loads += static_cast<double>(engine.loads());
  results["loads"] = loads / count;
  const double with_router = allocated_bytes();
  router.reset();
  results["router_bytes"] =
      (with_router - allocated_bytes()) / static_cast<double>(options.gateways);
  return results;
}

int run_ttft_simulation(int argc, const char* const* argv) {
  TtftOptions options;
  CLI::App app("Simulates the time to the first token under one router.", "ttft_sim");
  app.add_option("--router", options.router)
      ->check(CLI::IsMember({"dynamod", "holders-first", "cache-aware", "llm-d", "lmetric", "blind",
                             "bounded-hash"}));
  app.add_option("--workers", options.workers)->check(CLI::PositiveNumber);
  app.add_option("--gateways", options.gateways)->check(CLI::PositiveNumber);
  app.add_option("--speed", options.speed, "multiplies the traffic")->check(CLI::PositiveNumber);
  app.add_option("--cache-tokens", options.engine.cache_tokens)->check(CLI::PositiveNumber);
  app.add_option("--block-tokens", options.engine.block_tokens)->check(CLI::PositiveNumber);
  app.add_option("--host-slots", options.engine.slots.host)->check(CLI::PositiveNumber);
  app.add_option("--batch-slots", options.engine.slots.batch)->check(CLI::PositiveNumber);
  app.add_option("--seed", options.engine.seed);
  app.add_flag("--encode-updates", options.encodes_updates);
  CLI11_PARSE(app, argc, argv);
  std::ios::sync_with_stdio(false);
  std::vector<Request> requests;
  for (std::string line; std::getline(std::cin, line);) {
    std::optional<Request> request = parse_request(line, options);
    if (!request || request->arrival < (requests.empty() ? 0 : requests.back().arrival)) {
      std::cerr << "line " << requests.size() + 1
                << " is not ARRIVAL ADAPTER PROMPT_TOKENS OUTPUT_TOKENS BLOCK..., in order\n";
      return 1;
    }
    request->id = requests.size();
    requests.push_back(*std::move(request));
  }
  if (requests.empty()) {
    std::cerr << "standard input has no requests\n";
    return 1;
  }
  std::cout << encode_json(json::value(simulate(options, requests))) << '\n';
  return 0;
}

}  // namespace

}  // namespace dynamod::bench

int main(int argc, char** argv) {
  return dynamod::bench::run_ttft_simulation(argc, argv);
}
