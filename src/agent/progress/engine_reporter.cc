// A viewer makes the agent read the engine's metrics, within the budget that all reads share.
#include "agent/progress/engine_reporter.h"

#include <algorithm>
#include <cmath>

namespace dynamod::agent {

namespace {

constexpr Duration kFreshReadingAge = std::chrono::seconds(1);
constexpr Duration kReportedReadingAgeMax = std::chrono::seconds(15);
constexpr Duration kReportReadLimit = std::chrono::milliseconds(500);

void add_signals(const worker::EngineSignals& signals, telemetry::EngineReport& report) {
  for (const auto& [number, rank] : signals.ranks) {
    const std::size_t waiting = rank.waiting.value_or(0);
    const std::size_t for_capacity = std::min(waiting, rank.waiting_for_capacity.value_or(waiting));
    if (rank.waiting)
      report.running = report.running.value_or(0) + static_cast<std::uint32_t>(rank.running);
    report.waiting += static_cast<std::uint32_t>(waiting);
    report.without_batch_slot += static_cast<std::uint32_t>(waiting - for_capacity);
  }
  if (const std::optional<double> share = signals.cache_share())
    report.kv_cache_percent = static_cast<std::uint32_t>(std::lround(100 * *share));
}

}  // namespace

Async<http::Response> EngineReporter::handle(http::Request request) {
  if (request.path() == worker::kLorasPath && request.headers.find(telemetry::kEngineReportHeader))
    return list_with_report(std::move(request));
  return services_.next.handle(std::move(request));
}

Async<http::Response> EngineReporter::list_with_report(http::Request request) {
  engine::MetricsReader* metrics = services_.engine_metrics;
  if (metrics != nullptr && services_.adapters.is_engine_up() && !metrics->recent(kFreshReadingAge))
    (void)co_await metrics->read(engine::ReadPriority::kRoutine, kReportReadLimit);
  CO_TRY(http::Response response, co_await services_.next.handle(std::move(request)));
  response.headers.set(telemetry::kEngineReportHeader, telemetry::encode_engine_report(report()));
  co_return response;
}

telemetry::EngineReport EngineReporter::report() const {
  const Adapters& adapters = services_.adapters;
  const bool has_run = adapters.healthy_at() != SteadyTime();
  const bool refuses = adapters.health_cause() == engine::HealthCause::kNotListening;
  telemetry::EngineReport report{.address = address_,
                                 .is_down = !adapters.is_engine_up() &&
                                            (has_run || (refuses && place_ == EnginePlace::kAtUrl)),
                                 .refuses_connections = refuses};
  if (services_.admission != nullptr)
    report.without_batch_slot =
        static_cast<std::uint32_t>(services_.admission->without_batch_slot());
  const ResidentTable& table = adapters.slots().table();
  report.moving_copies = static_cast<std::uint32_t>(table.moving_count());
  if (!adapters.has_frontend()) report.open_requests = table.copies().requests();
  if (services_.engine_metrics == nullptr) return report;
  // The cache keeps its size, so a reading of any age has it.
  if (const auto& last = services_.engine_metrics->latest(); last && services_.slot_facts)
    report.slots = services_.slot_facts(last->signals.kv_cache);
  const auto reading = services_.engine_metrics->recent(kReportedReadingAgeMax);
  if (!reading) return report;
  add_signals(reading->signals, report);
  if (reading->has_page() && adapters.has_frontend())
    report.open_requests = static_cast<std::uint32_t>(reading->signals.open_requests());
  return report;
}

}  // namespace dynamod::agent
