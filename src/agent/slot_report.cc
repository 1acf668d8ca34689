// `kubectl dynamo doctor` reads the gauges.
#include "agent/slot_report.h"

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include <fmt/format.h>

#include "adapter/verify/adapter_config.h"
#include "adapter/verify/judge.h"
#include "adapter/verify/slot_use.h"
#include "base/context.h"
#include "base/text/size.h"
#include "protocol/engines/engine_traits.h"
#include "protocol/engines/engine_version.h"
#include "protocol/engines/slot_memory.h"
#include "protocol/telemetry/slot_facts.h"
#include "protocol/worker/engine_signals.h"

namespace dynamod::agent {

namespace {

// The report has one bit for the engine, and its readers take false for vLLM.
bool reports_as_sglang(const engines::SlotSettings& slots) {
  switch (slots.engine.value_or(engines::EngineKind::kVllm)) {
    case engines::EngineKind::kVllm:
    case engines::EngineKind::kDynamo:
    case engines::EngineKind::kMock:
      return false;
    case engines::EngineKind::kSglang:
      return true;
  }
  std::unreachable();
}

}  // namespace

SlotReport::SlotReport(const Context& context, adapter::EngineLimits engine)
    : context_(context), engine_(std::move(engine)) {
  update();
}

void SlotReport::set_base(std::optional<adapter::BaseModel> base) {
  base_ = std::move(base);
  update();
}

void SlotReport::set_engine_version(engines::EngineVersion version) {
  engine_.version = version;
  update();
}

std::optional<telemetry::SlotFacts> SlotReport::facts(const worker::CacheSize& cache,
                                                      std::uint64_t node_ram_bytes) const {
  constexpr std::uint64_t kGigabyte = 1'000'000'000;
  const std::uint64_t tokens =
      cache.rank_tokens == 0 ? cache.all_tokens / engine_.slots.data_ranks : cache.rank_tokens;
  if (tokens == 0 || cost_.batch_slot_bytes == 0 || cost_.token_bytes.least == 0)
    return std::nullopt;
  return telemetry::SlotFacts{.is_sglang = reports_as_sglang(engine_.slots),
                              .has_experts = cost_.has_experts,
                              .batch_slot_bytes = cost_.batch_slot_bytes,
                              .host_slot_bytes = cost_.host_slot_bytes,
                              .token_bytes = cost_.token_bytes.least,
                              .cache_tokens = tokens,
                              .engine_context_tokens = cache.context_tokens,
                              .model_context_tokens = cost_.context_tokens,
                              .node_ram_bytes = node_ram_bytes / kGigabyte * kGigabyte};
}

void SlotReport::update() {
  engines::SlotCost cost;
  if (base_) cost = adapter::slot_cost_of(*base_, engine_).value_or(cost);
  const auto publish = [this](const char* part, std::uint64_t bytes) {
    context_.metrics
        .gauge("dynamod_agent_engine_memory_bytes",
               "Memory of the engine, computed from the base model's config; 0 if that is unknown.",
               {{"part", part}})
        .set(static_cast<double>(bytes));
  };
  publish("batch_slot", cost.batch_slot_bytes);
  publish("batch_slots", cost.batch_bytes());
  publish("host_slot", cost.host_slot_bytes);
  publish("weights", cost.weight_bytes);
  if (std::exchange(cost_, cost) == cost || cost.batch_slot_bytes == 0) return;
  const std::string host = fmt::format("each loaded adapter takes up to {} of RAM",
                                       base::size_text(cost.host_slot_bytes));
  if (engines::crowds_kv_cache(cost)) {
    context_.log.warning("The engine's batch slots may crowd out its KV cache",
                         {{"gpu", cost.text()},
                          {"host", host},
                          {"fix", engines::smaller_slots_advice(adapter::slot_rules_of(engine_))}});
  } else {
    context_.log.info("Memory of the engine's slots", {{"gpu", cost.text()}, {"host", host}});
  }
}

}  // namespace dynamod::agent
