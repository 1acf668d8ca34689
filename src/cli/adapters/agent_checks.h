// What an agent checks adapters against: its engine's rules, and the base model's config.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "adapter/verify/inspector.h"
#include "agent/base_config.h"
#include "cli/adapters/agent_options.h"

namespace dynamod::cli {

[[nodiscard]] adapter::EngineLimits engine_limits(const AgentFlags& flags);

// Passes the base model's config to the inspector. Does nothing with --base-dir or
// --no-base-search.
class BaseSearch {
 public:
  struct Services : Context {
    Offload& offload;
    http::Transport& engine;
    const Env& env;
  };

  // The services and `inspector` outlive the object.
  BaseSearch(const Services& services, const AgentFlags& flags, const std::string& engine_url,
             adapter::Inspector& inspector);

  // For make_disk_storage().
  [[nodiscard]] std::function<Task<>()> before_fetch();

  Task<> stop();

 private:
  std::unique_ptr<Files> files_ = make_real_files();
  std::unique_ptr<http::Transport> hub_;
  std::optional<agent::BaseConfigFinder> finder_;
};

}  // namespace dynamod::cli
