// An engine that passes every call on to another. A derived class overrides what it changes.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "agent/engine/engine.h"

namespace dynamod::engine {

class EngineWrapper : public Engine {
 public:
  // `inner` outlives every call.
  explicit EngineWrapper(Engine& inner) : inner_(inner) {}

  [[nodiscard]] std::string_view kind() const override { return inner_.kind(); }

  [[nodiscard]] Traits traits() const override { return inner_.traits(); }

  [[nodiscard]] const std::vector<std::string>& base_names() const override {
    return inner_.base_names();
  }

  [[nodiscard]] std::uint32_t max_model_len() const override { return inner_.max_model_len(); }

  [[nodiscard]] Duration lingers() const override { return inner_.lingers(); }

  [[nodiscard]] Async<> load(std::string name, std::string folder) override {
    return inner_.load(std::move(name), std::move(folder));
  }

  [[nodiscard]] Async<> unload(std::string name) override { return inner_.unload(std::move(name)); }

  [[nodiscard]] Async<std::vector<HeldAdapter>> list() override { return inner_.list(); }

  [[nodiscard]] Async<NextToken> next_token(std::string adapter) override {
    return inner_.next_token(std::move(adapter));
  }

  [[nodiscard]] Task<EngineHealth> health() override { return inner_.health(); }

  [[nodiscard]] Task<bool> is_asleep() override { return inner_.is_asleep(); }

  [[nodiscard]] Task<placement::DynamoInstance> find_instance(SteadyTime since) override {
    return inner_.find_instance(since);
  }

  [[nodiscard]] Task<std::optional<std::size_t>> open_requests(SteadyTime since) override {
    return inner_.open_requests(since);
  }

  [[nodiscard]] Async<bool> caches_by_name() override { return inner_.caches_by_name(); }

  [[nodiscard]] Task<worker::CacheReset> reset_prefix_cache(ResetMode mode) override {
    return inner_.reset_prefix_cache(mode);
  }

  [[nodiscard]] std::string warning(const std::string& name) const override {
    return inner_.warning(name);
  }

 private:
  Engine& inner_;
};

}  // namespace dynamod::engine
