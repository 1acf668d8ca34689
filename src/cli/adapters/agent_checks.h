// What an agent checks adapters against: its engine's rules, and the base model's config.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "adapter/verify/inspector.h"
#include "agent/base_config.h"
#include "agent/engine/metrics/metrics_reader.h"
#include "agent/engine/version_finder.h"
#include "agent/slot_report.h"
#include "cli/adapters/agent_options.h"

namespace dynamod::cli {

[[nodiscard]] adapter::EngineLimits engine_limits(const AgentFlags& flags);

// Passes the engine's version and the base model's config to the inspector, unless flags state them
// or turn the search off, reports what the engine's slots cost, and warns of a vLLM on CPUs that
// gives the base model an adapter's weights.
class BaseSearch {
 public:
  struct Services : Context {
    Offload& offload;
    http::Transport& engine;
    engine::MetricsReader& engine_metrics;  // stopped before the object is destroyed
    const Env& env;
  };

  // The services and `inspector` outlive the object.
  BaseSearch(const Services& services, const AgentFlags& flags, const std::string& engine_url,
             adapter::Inspector& inspector);

  // Sets the base model directly. Managed base weights need no search.
  void set_base(std::optional<adapter::BaseModel> base);

  // Implements agent::FindSlotFacts.
  [[nodiscard]] std::optional<telemetry::SlotFacts> slot_facts(
      const worker::CacheSize& cache) const;

  // Returns the callback to pass to make_disk_storage().
  [[nodiscard]] std::function<Task<>()> before_fetch();

  // Implements AdaptersOptions::find_version.
  Task<std::optional<engines::EngineVersion>> find_version(bool has_started);

  Task<> stop();

 private:
  void watch_for_cpu_fault(const Services& services, const AgentFlags& flags, const Url& engine);
  Task<> refresh();

  adapter::Inspector& inspector_;
  std::optional<engines::EngineVersion> stated_version_;
  std::optional<agent::SlotReport> slots_;  // none for the mock engine
  std::optional<engine::VersionFinder> version_;
  std::unique_ptr<Files> files_ = make_real_files();
  std::unique_ptr<http::Transport> hub_;
  std::optional<agent::BaseConfigFinder> finder_;
};

}  // namespace dynamod::cli
