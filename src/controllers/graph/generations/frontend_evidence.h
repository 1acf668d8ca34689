// Decides from the answers of Dynamo's frontends whether they use a role's new pods. A worker can
// be ready and yet be rejected, because only a frontend parses its chat template. Pure, but it
// reads the answers through kinds::ServingFacts.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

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
  bool lacks_partner = false;  // The frontend accepts it, but has no worker to pair it with.
};

class FrontendEvidence {
 public:
  // The arguments outlive the object.
  FrontendEvidence(const UpdateScene& scene, const kinds::ServingFacts& facts);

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

    [[nodiscard]] bool is_counted_with(const Worker& other) const {
      return model == other.model && name_space == other.name_space &&
             is_prefill == other.is_prefill;
    }
  };

  [[nodiscard]] FrontendVerdict ask(const kube::Pod& frontend, const Worker& worker) const;
  [[nodiscard]] bool is_counted(const Worker& worker, const kinds::FrontendReply& reply) const;
  [[nodiscard]] bool is_presumed_good(const Worker& worker,
                                      const kinds::FrontendReply& reply) const;
  [[nodiscard]] bool knows_old_workers(const kube::Pod& frontend) const;

  const kinds::ServingFacts& facts_;
  WallTime now_;
  bool expects_frontend_ = false;
  bool was_rejected_ = false;
  bool has_every_role_ = true;   // Each role has a new pod that is ready.
  bool is_settled_ = true;       // No old worker or frontend has only just become ready.
  Pods frontends_;               // Only ready ones are listed.
  std::vector<Worker> workers_;  // Likewise.
  std::size_t epoch_ = 0;        // It changes when an old worker leaves, and with is_settled_.
};

}  // namespace dynamod::controllers::graph
