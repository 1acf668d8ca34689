// SGLang, by its own API. An unload returns when the last request with the adapter has ended. An
// adapter that was unloaded it loads again by itself, from the same path, when somebody asks for
// it: so each has a path of its own, which ends with the unload.
#pragma once

#include <string>

#include "agent/engine/openai_engine.h"
#include "base/system/folders.h"

namespace dynamod::engine {

// links/<of a name>/<digest> leads to adapters/<digest>.
struct SglangPaths {
  Folders& folders;  // outlives the engine
  std::string links;
  std::string adapters;
};

class SglangEngine final : public OpenAiEngine {
 public:
  SglangEngine(http::Transport& transport, Url engine, SglangPaths paths, EngineLimits limits = {})
      : OpenAiEngine(transport, std::move(engine), engines::EngineKind::kSglang, limits),
        paths_(std::move(paths)) {}

  [[nodiscard]] Async<> load(std::string name, std::string folder) override;
  [[nodiscard]] Async<> unload(std::string name) override;
  [[nodiscard]] Async<std::vector<HeldAdapter>> list() override;

 private:
  [[nodiscard]] Async<> add(std::string name, std::string folder) override;

  [[nodiscard]] std::string links_of(const std::string& name) const;
  Result<> link(const std::string& name, const std::string& digest);

  SglangPaths paths_;
};

}  // namespace dynamod::engine
