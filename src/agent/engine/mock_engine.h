// No engine at all: adapters are fetched and verified for real, and then only remembered. For
// trying out models and manifests where no GPU is.
#pragma once

#include <map>

#include "agent/engine/engine.h"

namespace dynamod::engine {

class MockEngine final : public Engine {
 public:
  [[nodiscard]] std::string_view kind() const override { return "mock"; }

  Async<> load(std::string name, std::string folder) override {
    held_[std::move(name)] = std::move(folder);
    co_return Result<>();
  }

  Async<> unload(std::string name) override {
    held_.erase(name);
    co_return Result<>();
  }

  Async<std::vector<HeldAdapter>> list() override {
    std::vector<HeldAdapter> adapters;
    for (const auto& [name, folder] : held_) adapters.push_back({name, folder});
    co_return adapters;
  }

  Async<NextToken> next_token(std::string /*adapter*/) override {
    co_return fail(Error::Kind::kInvalid, "the mock engine runs no model");
  }

  Task<EngineHealth> health() override {
    co_return EngineHealth{EngineState::kReady, "mock: no model runs"};
  }

  // Adapter name to folder.
  [[nodiscard]] const std::map<std::string, std::string>& held() const { return held_; }

 private:
  std::map<std::string, std::string> held_;
};

}  // namespace dynamod::engine
