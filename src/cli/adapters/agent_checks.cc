// Converts the agent's flags to the options of the finder.
#include "cli/adapters/agent_checks.h"

#include <utility>

#include "agent/engine/cpu_lora_check.h"
#include "base/system/cores.h"
#include "cli/adapters/adapter_world.h"
#include "cli/adapters/store_transport.h"
#include "protocol/engines/engine_slots.h"
#include "protocol/engines/engine_traits.h"

namespace dynamod::cli {

namespace {

agent::BaseConfigFinder::EngineApi api_of_engine(const AgentFlags& flags) {
  using Api = agent::BaseConfigFinder::EngineApi;
  switch (engines::find_engine(flags.engine)->kind) {
    case engines::EngineKind::kVllm:
      return Api::kVllm;
    case engines::EngineKind::kSglang:
      return Api::kSglang;
    case engines::EngineKind::kMock:
      return Api::kMock;
    case engines::EngineKind::kDynamo:
      return Api::kNone;
  }
  std::unreachable();
}

}  // namespace

adapter::EngineLimits engine_limits(const AgentFlags& flags) {
  // The flag's parser has read the text before.
  engines::SlotSettings slots =
      engines::parse_slot_settings(flags.engine_flags, engines::find_engine(flags.engine)->kind)
          .value_or(engines::SlotSettings());
  if (slots.batch_slots == 0 && flags.slots.batch != 0) {
    slots.batch_slots = flags.slots.batch + engines::base_model_batch_slots(
                                                slots.engine.value_or(engines::EngineKind::kVllm));
  }
  return {.rank_max = flags.rank_max == 0 ? slots.rank : flags.rank_max,
          .loader = adapter::loader_of(engines::find_engine(flags.engine)->kind),
          .setup = adapter::EngineLimits::Setup::kUnknown,
          .version = engines::parse_engine_version(flags.engine_version),
          .slots = std::move(slots),
          .rank_ceiling = flags.rank_ceiling,
          .adds_vocabulary = flags.adds_vocabulary,
          .knows_vocabulary = flags.knows_vocabulary};
}

BaseSearch::BaseSearch(const Services& services, const AgentFlags& flags,
                       const std::string& engine_url, adapter::Inspector& inspector)
    : inspector_(inspector), stated_version_(engines::parse_engine_version(flags.engine_version)) {
  const engines::EngineTraits& engine = *engines::find_engine(flags.engine);
  if (engine.kind != engines::EngineKind::kMock) {
    slots_.emplace(services.context(), engine_limits(flags));
    slots_->set_base(read_base(flags.base_dir).value_or(std::nullopt));
  }
  if (engine.is_standalone && flags.engine_version.empty()) {
    version_.emplace(services.context(), services.engine, parse_url(engine_url).value_or(Url()),
                     engine.kind, [this, &inspector](auto version) {
                       inspector.set_engine_version(version);
                       slots_->set_engine_version(version);
                     });
  }
  if (engine.kind == engines::EngineKind::kVllm || engine.kind == engines::EngineKind::kDynamo)
    watch_for_cpu_fault(services, flags, parse_url(engine_url).value_or(Url()));
  if (!flags.base_dir.empty() || flags.no_base_search || !flags.weights.references.empty()) return;
  hub_ = make_store_transport(services.executor, services.clock, services.env,
                              web_options(services.env));
  finder_.emplace(
      agent::BaseConfigFinder::Services{services.context(), services.offload, *files_,
                                        services.engine, *hub_},
      agent::BaseConfigFinder::Options{
          .api = api_of_engine(flags),
          .engine_url = parse_url(engine_url).value_or(Url()),  // the mock engine has none
          .base_model = flags.base_model,
          .hub_access = [this, &env = services.env] { return adapter::hub_access(env, *files_); },
          .on_change = std::bind_front(&BaseSearch::set_base, this)});
  if (slots_) finder_->start();
}

void BaseSearch::watch_for_cpu_fault(const Services& services, const AgentFlags& flags,
                                     const Url& engine) {
  services.engine_metrics.on_reading(
      [this, &log = services.log, check = engine::CpuLoraCheck(*files_, engine),
       stated = flags.engine_version,
       has_warned = false](const worker::EngineSignals& signals) mutable {
        if (has_warned || (version_ && version_->text().empty())) return;
        const std::string warning = check.warning(version_ ? version_->text() : stated, signals);
        has_warned = !warning.empty();
        if (has_warned) log.warning("The base model's answers can be wrong", {{"cause", warning}});
      });
}

void BaseSearch::set_base(std::optional<adapter::BaseModel> base) {
  if (slots_) slots_->set_base(base);
  inspector_.set_base(std::move(base));
}

std::optional<telemetry::SlotFacts> BaseSearch::slot_facts(const worker::CacheSize& cache) const {
  if (!slots_) return std::nullopt;
  return slots_->facts(cache, base::machine_memory_available(*files_).value_or(0));
}

std::function<Task<>()> BaseSearch::before_fetch() {
  if (!finder_ && !version_) return {};
  return [this] { return refresh(); };
}

Task<> BaseSearch::refresh() {
  if (version_) co_await version_->refresh();
  if (finder_) co_await finder_->refresh();
}

Task<std::optional<engines::EngineVersion>> BaseSearch::find_version(bool has_started) {
  if (!version_) co_return stated_version_;
  if (has_started) version_->note_start();
  co_await version_->refresh();
  co_return version_->version();
}

Task<> BaseSearch::stop() {
  if (version_) co_await version_->stop();
  if (finder_) co_await finder_->stop();
}

}  // namespace dynamod::cli
