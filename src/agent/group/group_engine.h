// The engine of a group's leader. No load reaches it until its path exists on every follower: a
// load that fails on one rank can break the whole engine. This also covers reloads, which fetch
// nothing.
#pragma once

#include <string>

#include "agent/engine/engine_wrapper.h"
#include "agent/group/group_leader.h"

namespace dynamod::agent {

class GroupEngine final : public engine::EngineWrapper {
 public:
  // All outlive the object.
  GroupEngine(engine::Engine& inner, GroupLeader& leader, const adapter::Cache& cache)
      : EngineWrapper(inner), leader_(leader), cache_(cache) {}

  [[nodiscard]] Async<> load(std::string name, std::string folder) override;
  [[nodiscard]] Async<> unload(std::string name) override;

 private:
  [[nodiscard]] bool reads_links() const;

  GroupLeader& leader_;
  const adapter::Cache& cache_;
};

}  // namespace dynamod::agent
