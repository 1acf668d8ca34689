// SGLang, by its own API. An unload returns when the last request with the adapter has ended.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>

#include "agent/engine/openai_engine.h"
#include "agent/engine/sglang/sglang_evictions.h"
#include "agent/engine/sglang/sglang_links.h"

namespace dynamod::engine {

class SglangEngine final : public OpenAiEngine {
 public:
  SglangEngine(http::Transport& transport, Url engine, SglangPaths paths, EngineLimits limits = {})
      : OpenAiEngine(transport, std::move(engine), engines::EngineKind::kSglang, limits),
        links_(std::move(paths)) {}

  [[nodiscard]] Traits traits() const override {
    return {.forgets_prompts_on_unload = true, .reads_links = true};
  }

  [[nodiscard]] Async<> load(std::string name, std::string folder) override;
  [[nodiscard]] Async<> unload(std::string name) override;
  // Includes the adapters that SGLang has evicted, because it still serves them.
  [[nodiscard]] Async<std::vector<HeldAdapter>> list() override;
  // Ready even if the admin routes deny the agent's key, since what is loaded is still served.
  [[nodiscard]] Task<EngineHealth> health() override;

 private:
  // What the links on disk say about the running engine.
  enum class LinkState : std::uint8_t {
    kInherited,  // they are from the agent's last run
    kOutdated,   // they are from the engine's last run
    kCurrent,
  };

  [[nodiscard]] Async<> add(std::string name, std::string folder) override;
  [[nodiscard]] Async<std::vector<HeldAdapter>> resident() override;

  Task<bool> may_evict();
  void reconcile(const std::vector<HeldAdapter>& listed);
  void remember(const HeldAdapter& adapter);
  void restarted();
  void end_change(const std::string& name, const Result<>& result);

  SglangLinks links_;
  SglangEvictions evictions_;
  LinkState link_state_ = LinkState::kInherited;
  std::set<std::string> changing_;  // names with a load or an unload in flight
  std::uint64_t changes_ = 0;       // grows when one begins or ends
  std::optional<bool> has_limit_;
  bool needs_pinning_ = false;  // it has refused an adapter for not being pinned
  bool is_admin_ = false;  // the admin routes have accepted the agent's key
};

}  // namespace dynamod::engine
