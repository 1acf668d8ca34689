// Decides from the answers of Dynamo's frontends whether they use a role's new pods. A worker can
// be ready and yet be rejected, because only a frontend parses its chat template. Pure, but it
// reads the answers through kinds::ServingFacts.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>

#include "controllers/graph/generations/updated_role.h"

namespace dynamod::controllers::graph {

struct FrontendVerdict {
  enum class State : std::uint8_t {
    kAccepted,  // The pod counts as serving.
    kDiscovering,
    kUnanswered,  // A frontend has not answered yet, or none is ready.
    kRejected,
  };

  State state = State::kAccepted;
  std::string frontend = {};  // This is the name of the pod that does not use the worker.
  std::string model = {};
  bool shares_namespace = false;
};

class FrontendEvidence {
 public:
  // `frontends` is empty if the graph runs none of Dynamo's own. The arguments outlive the object.
  FrontendEvidence(const std::optional<Pods>& frontends, std::span<const UpdatedRole> roles,
                   const kinds::ServingFacts& facts, WallTime now);

  // Judges a new pod that is ready. It returns the worst verdict of all frontends.
  [[nodiscard]] FrontendVerdict judge(const kube::Pod& pod, const UpdatedRole& role) const;

  // Returns whether every frontend that can be asked routes an adapter to a Dynamo namespace. A
  // frontend does not say which workers of the namespace hold it.
  [[nodiscard]] bool routes(const std::string& name, const std::string& name_space) const;

 private:
  struct Worker {
    std::string model = {};  // It is empty unless frontends are expected to count the worker.
    std::string name_space = {};
    bool is_prefill = false;
    bool is_new = false;
    const kube::Pod* pod = nullptr;
  };

  [[nodiscard]] FrontendVerdict::State ask(const kube::Pod& frontend, const Worker& worker) const;
  [[nodiscard]] bool knows_old_workers(const kube::Pod& frontend) const;
  [[nodiscard]] bool has_other_card(const Worker& worker) const;

  const kinds::ServingFacts& facts_;
  WallTime now_;
  bool expects_frontend_ = false;
  Pods frontends_;               // Only ready ones are listed.
  std::vector<Worker> workers_;  // Likewise.
  std::size_t epoch_ = 0;        // It changes when an old worker leaves.
};

}  // namespace dynamod::controllers::graph
