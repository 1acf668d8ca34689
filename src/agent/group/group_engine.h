// The engine of a group's leader. No load reaches it until its path exists on every follower: a
// load that fails on one rank can break the whole engine. This also covers reloads, which fetch
// nothing.
//
// Without versioned names, SGLang unloads the old version just before the followers confirm their
// files. If a follower fails at that moment, the adapter is absent until that follower is back.
#pragma once

#include <cstddef>
#include <memory>
#include <string>

#include "agent/engine/engine_wrapper.h"
#include "agent/group/group_leader.h"
#include "base/lru_map.h"

namespace dynamod::agent {

class GroupEngine final : public engine::EngineWrapper {
 public:
  // All outlive the object.
  GroupEngine(engine::Engine& inner, GroupLeader& leader, const adapter::Cache& cache)
      : EngineWrapper(inner), leader_(leader), cache_(cache) {}

  [[nodiscard]] Async<> load(std::string name, std::string folder) override;
  [[nodiscard]] Async<> unload(std::string name) override;

 private:
  static constexpr std::size_t kLastLoadsMax = 16384;  // more than an engine holds

  // The last successful load of a name.
  struct LastLoad {
    std::string folder;
    bool is_unloaded = false;
    std::shared_ptr<const std::string> link = {};  // reserved from an unload until one succeeds
  };

  [[nodiscard]] bool take_rollback(const std::string& name, const std::string& folder);

  GroupLeader& leader_;
  const adapter::Cache& cache_;
  LruMap<std::string, LastLoad> last_loads_{kLastLoadsMax};
};

}  // namespace dynamod::agent
