// Which model has a copy on which worker of one base model. A copy takes a slot once it is
// assigned to a worker that answers, and keeps it until it is unloaded, so concurrent reconciles
// cannot overfill a worker. An assignment to a worker that does not answer yet takes no slot.
// After a restart the ledger is rebuilt from the stored statuses.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <vector>

#include "kinds/model/dynamo_model.h"
#include "protocol/lora/source_terms.h"

namespace dynamod::controllers::model {

struct KeptCopy {
  Text pod_uid = {};
  bool is_assigned = true;  // false: it is on its way out
  bool takes_slot = true;   // false: the worker could not be asked to load it yet

  [[nodiscard]] std::size_t slots() const { return takes_slot ? 1 : 0; }

  friend bool operator==(const KeptCopy&, const KeptCopy&) = default;
};

struct LedgerEntry {
  std::uint64_t model_key = 0;  // placement::rendezvous_key() of its name
  std::size_t wanted = 0;       // copies in each group
  bool is_short = false;        // It lacks copies, so a change of the workers concerns it.
  std::vector<KeptCopy> copies = {};
  bool needs_agent = false;  // see ModelVersion

  friend bool operator==(const LedgerEntry&, const LedgerEntry&) = default;
};

// The entry that the stored status of a placed model describes.
[[nodiscard]] LedgerEntry stored_entry(const kinds::DynamoModel& model);

class Ledger {
 public:
  // An entry that neither wants nor has copies removes the model. Returns whether anything changed.
  bool set(const kube::ObjectKey& model, LedgerEntry entry);

  // Returns an empty entry for an unknown model.
  [[nodiscard]] const LedgerEntry& find(const kube::ObjectKey& model) const;

  [[nodiscard]] const std::map<kube::ObjectKey, LedgerEntry>& entries() const { return entries_; }

  [[nodiscard]] const std::set<kube::ObjectKey>& models_on(const Text& pod_uid) const;
  [[nodiscard]] std::size_t slots_taken(const Text& pod_uid) const;

 private:
  struct Usage {
    std::set<kube::ObjectKey> models;
    std::size_t slots = 0;
  };

  std::map<kube::ObjectKey, LedgerEntry> entries_;
  std::map<Text, Usage> usage_;  // The key is the pod's UID.
};

}  // namespace dynamod::controllers::model
