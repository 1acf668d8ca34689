// Prints how the agent watches an engine. `read ENGINE` instead runs the agent's reader on the JSON
// object of its standard input, which maps each request's target to the engine's answer.
#include <chrono>
#include <iostream>
#include <iterator>
#include <string>
#include <string_view>
#include <utility>

#include <fmt/format.h>

#include "agent/engine/metrics/metrics_reader.h"
#include "base/document/json.h"
#include "print_table.h"
#include "protocol/engines/engine_traits.h"
#include "protocol/engines/watch_rules.h"
#include "testing/sim_loop.h"

namespace dynamod::engines {
namespace {

base::json::value rules_of(EngineKind kind, EngineVersion version) {
  base::json::array metrics;
  base::json::array growing;
  for (const MetricRule& rule : metric_rules()) {
    if (rule.engine != kind || !rule.versions.contains(version)) continue;
    metrics.emplace_back(rule.name);
    if (rule.meaning == MetricMeaning::kAdapterHistory) growing.emplace_back(rule.name);
  }
  base::json::array probes;
  for (const ProbeRequest& probe : probe_requests("base")) {
    std::string body;  // a form has bytes that JSON cannot hold
    for (const char c : probe.body) body += fmt::format("{:02x}", static_cast<unsigned char>(c));
    probes.push_back(
        base::json::object{{"path", probe.path}, {"type", probe.content_type}, {"body", body}});
  }
  const WatchRules& watch = watch_rules(kind);
  const EngineTraits& traits = traits_of(kind);
  const auto& members = watch.unbatchable_members;
  return {{"metrics", std::move(metrics)},
          {"growing", std::move(growing)},
          {"metrics_path", watch.metrics_path},
          {"filtered_metrics_path", watch.filtered_metrics_path},
          {"rank_header", watch.rank_header},
          {"sleep_path", watch.sleep_path},
          {"pause_path", watch.pause_path},
          {"ready_path", watch.ready_path},
          {"probe_path", watch.probe_path},
          {"probes", std::move(probes)},
          {"unbatchable", base::json::array(members.begin(), members.end())},
          {"load_path", traits.routes.load},
          {"unload_path", traits.routes.unload},
          {"absent_text", traits.routes.absent_text},
          {"version_path", traits.versions.route},
          {"caches_by_path", has_behavior(kind, version, Behavior::kCachesByPath)}};
}

class RecordedPages final : public http::Transport {
 public:
  explicit RecordedPages(base::json::object pages) : pages_(std::move(pages)) {}

  Async<http::Response> send(Url /*peer*/, http::Request request,
                             http::SendOptions /*options*/) override {
    targets.emplace_back(request.target);
    const base::json::value* page = pages_.if_contains(request.target);
    if (page == nullptr) co_return http::text_response(404, "");
    co_return http::text_response(200, std::string(page->as_string()));
  }

  base::json::array targets;

 private:
  base::json::object pages_;
};

int print_reading(EngineKind kind) {
  const std::string input(std::istreambuf_iterator<char>(std::cin), {});
  RecordedPages pages(base::decode_json(input, {.size_bytes_max = input.size()})->as_object());
  testing::SimLoop loop;
  engine::MetricsReader reader(loop.executor(), loop, pages, {}, kind);
  const worker::EngineSignals signals =
      loop.await(reader.read(engine::ReadPriority::kNormal, std::chrono::minutes(1)))->signals;
  base::json::object reading{{"targets", std::exchange(pages.targets, {})}};
  (void)loop.await(reader.scrape());
  reading["scraped"] = loop.await(reader.scrape())->page.value();
  reading["scrape_targets"] = pages.targets;
  loop.await(reader.stop());

  base::json::object ranks;
  for (const auto& [number, rank] : signals.ranks) {
    if (!number) continue;
    ranks[std::to_string(*number)] = {
        {"running", rank.running},
        {"waiting", rank.waiting_for_capacity.value_or(rank.waiting.value_or(0))},
        {"tokens", rank.counters.tokens.value_or(0)},
        {"uses_cache", rank.counters.cache_usage > 0}};
  }
  reading["ranks"] = std::move(ranks);
  reading["is_asleep"] = !signals.is_awake.value_or(true);
  reading["cache_tokens"] = signals.cache_tokens;
  reading["is_unaffected_by_names"] = signals.prefix_cache.is_unaffected;
  fmt::print("{}\n", base::encode_json(reading));
  return 0;
}

}  // namespace
}  // namespace dynamod::engines

int main(int argc, char** argv) {
  namespace engines = dynamod::engines;
  if (argc == 3 && std::string_view(argv[1]) == "read" && engines::find_engine(argv[2]) != nullptr)
    return engines::print_reading(engines::find_engine(argv[2])->kind);
  return engines::print_table(argc, argv, engines::rules_of);
}
