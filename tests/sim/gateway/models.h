// What users do to DynamoModels, and which weights may answer for each name at each time. That is
// derived from the users' actions and the stored objects only.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "kinds/model/dynamo_model.h"
#include "kinds/model/proposal.h"
#include "kinds/model/source_history.h"
#include "sim/gateway/environment.h"
#include "sim/gateway/source.h"

namespace dynamod::sim {

inline constexpr kinds::Placement kOnEveryWorker = {.policy = kinds::PlacementPolicy::kAll};
inline constexpr kinds::Placement kOnDemandOnly = {.policy = kinds::PlacementPolicy::kOnDemand};

[[nodiscard]] constexpr kinds::Placement replicas(int count) {
  return {.policy = kinds::PlacementPolicy::kReplicas, .replicas = count};
}

[[nodiscard]] constexpr kinds::Placement on_demand_keeping(int count) {
  return {.policy = kinds::PlacementPolicy::kOnDemand, .replicas = count};
}

// Models are addressed by their first modelName. At most one of a name is live, that is, not
// deleted.
class Models {
 public:
  Models(Environment& environment, ObjectStore& store) : environment_(environment), store_(store) {}

  // A name that was used before gets its predecessor's last URI.
  void create(const std::string& name, const kinds::Placement& placement);
  void remove(const std::string& name);
  void set_placement(const std::string& name, const kinds::Placement& placement);
  // Changes the spec to a new URI.
  void update_source(const std::string& name, Content content = Content::kGood);
  // Returns a URI that the model has not had, and does not change the model.
  [[nodiscard]] std::string upload_new_source(const std::string& name,
                                              Content content = Content::kGood);
  // The same for a trainer. Its gateway makes the object, which never counts as live.
  [[nodiscard]] std::string upload_checkpoint(const std::string& name, Content content);
  // Copies weights to the directory of a name under kFolderPrefix, and returns their digest.
  std::string copy_to_folder(const std::string& name, Content content = Content::kGood);
  void delete_from_folder(const std::string& name);
  // Uploads other weights to the name's last URI.
  void overwrite_source(const std::string& name, Content content = Content::kGood);
  // Sets spec.canary to a new URI, which has weights unless `is_uploaded` is false. Returns the
  // URI.
  std::string start_canary(const std::string& name, int weight, bool is_uploaded = true);
  void promote_canary(const std::string& name);
  void patch_spec(const std::string& name, json::object spec);
  // Applies `change` to the spec, as one patch. The result must be valid.
  void edit(const std::string& name, const std::function<void(kinds::DynamoModelSpec&)>& change);
  // Sets the reconcile annotation to a new value.
  void annotate(const std::string& name, std::string_view key, const std::string& value);
  // Makes the edit and the proposal in one write, as the commands do.
  void propose(const std::string& name, const kinds::DynamoModelSpec& spec,
               const std::optional<kinds::Proposal>& proposal);
  void request_reconcile(const std::string& name);

  // Of a live model.
  [[nodiscard]] kinds::DynamoModel get(const std::string& name) const;

  [[nodiscard]] const std::string& uid(const std::string& name) const {
    return lives_.at(live_.at(name)).uid;
  }

  [[nodiscard]] SteadyTime created_at(const std::string& name) const {
    return lives_.at(live_.at(name)).created_at;
  }

  // Every modelName that it has had, oldest first.
  [[nodiscard]] const std::vector<std::string>& served_names(const std::string& name) const {
    return lives_.at(live_.at(name)).served_names;
  }

  [[nodiscard]] std::vector<kinds::SourceRevision> history(const std::string& name) const;

  [[nodiscard]] std::optional<kinds::DynamoModel> stored(const std::string& object) const;

  // Call after each write of a DynamoModel.
  void observe(const std::string& object);

  [[nodiscard]] bool is_live(const std::string& name) const { return live_.contains(name); }

  [[nodiscard]] std::vector<std::string> live_names() const;
  // The digest of the weights at the name's last URI.
  [[nodiscard]] std::string latest_digest(const std::string& name) const;

  // Whether the weights were the accepted version or canary of a live model of that name at some
  // time between `since` and now, and were at their URI during that model's life.
  [[nodiscard]] bool may_answer(const std::string& name, const std::string& digest,
                                SteadyTime since) const;
  // Whether the weights belong to some version of a live model.
  [[nodiscard]] bool is_of_live_model(const std::string& digest) const;
  // Whether the operator may ever have been asked to keep a copy of these weights.
  [[nodiscard]] bool may_be_kept(const std::string& digest) const;

  // "" if deleted objects are gone and live ones are Ready at their latest source; else the first
  // that is not.
  [[nodiscard]] std::string unsettled() const;

 private:
  struct Acceptance {
    kinds::AcceptedVersion version;
    SteadyTime until = SteadyTime::max();
  };

  struct Life {
    std::string name;
    std::string object;
    std::string uid;
    SteadyTime created_at;
    std::set<std::string> uris = {};
    std::vector<std::string> served_names = {};
    std::vector<Acceptance> accepted = {};
    std::vector<Acceptance> canaries = {};
  };

  Life& life_of(const kinds::DynamoModel& model);
  void record_acceptance(const std::string& object, std::vector<Acceptance>& history,
                         const std::optional<kinds::AcceptedVersion>& version);
  [[nodiscard]] static bool owns(const Life& life, const Upload& upload);
  [[nodiscard]] json::value placement_patch(const std::string& name,
                                            const kinds::Placement& placement);

  Environment& environment_;
  ObjectStore& store_;
  std::vector<Life> lives_;
  std::map<std::string, std::size_t> live_;  // name to index into lives_
  std::map<std::string, std::string> last_uris_;
  std::map<std::string, std::string> names_by_uri_;
  std::set<std::string> kept_names_;
  int reconcile_requests_ = 0;
};

}  // namespace dynamod::sim
