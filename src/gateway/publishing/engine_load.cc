// The other metrics stay out, because some of them name the adapters of other tenants.
#include "gateway/publishing/engine_load.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <set>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/broadcast.h"
#include "protocol/placement/capabilities.h"
#include "protocol/worker/metric_lines.h"

namespace dynamod::gateway {

namespace {

constexpr auto kLoadMetrics = std::to_array<std::string_view>(
    {"vllm:cache_config_info{", "vllm:kv_cache_usage_perc{", "vllm:num_requests_waiting{",
     "vllm:num_requests_running{", "vllm:num_preemptions_total{"});

struct LoadSamples {
  std::set<std::string> lines;
  std::size_t awaited = 0;
  Broadcast changed;
};

Async<> read_load_of(http::Transport* agents, WorkerPtr from,
                     std::shared_ptr<LoadSamples> samples) {
  http::Request request{.target = std::string(placement::kEngineMetricsPath)};
  const http::SendOptions options{.deadline = std::chrono::seconds(2),
                                  .response_bytes_max = worker::kMetricsPageBytesMax};
  Result<http::Response> page =
      co_await agents->send(from->pod.address, std::move(request), options);
  worker::MetricLines::Visitor add = [&](std::string_view line) {
    const std::string_view start = line.substr(0, line.find('{') + 1);
    if (std::ranges::count(kLoadMetrics, start) > 0)
      samples->lines.insert(
          fmt::format("{}pod=\"{}\",{}\n", start, from->pod.name, line.substr(start.size())));
  };
  if (page && page->status == 200)
    (void)co_await worker::read_metric_lines(std::move(page->body), std::move(add));
  --samples->awaited;
  samples->changed.notify_all();
  co_return Result<>();
}

}  // namespace

Task<std::string> read_engine_load(TaskGroup* tasks, http::Transport* agents, BasePtr base) {
  const auto samples = std::make_shared<LoadSamples>();
  for (const BaseWorkers::Keeper& one : base->keepers(nullptr)) {
    if (!one.is_available || one.worker->pod.role == Role::kPrefill) continue;
    ++samples->awaited;
    tasks->spawn("read an engine's load", read_load_of(agents, one.worker, samples));
  }
  while (samples->awaited > 0) co_await samples->changed.wait();
  co_return fmt::to_string(fmt::join(samples->lines, ""));
}

}  // namespace dynamod::gateway
