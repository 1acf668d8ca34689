// The bookkeeping of an engine's slots: its residents, which of them each kept name refers to, and
// their leases. It does no I/O, and is the only code that changes a resident's state or role.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "agent/copies/copy_index.h"
#include "agent/lease.h"

namespace dynamod::agent {

// What the AdapterRecord of a kept name holds or is loading; see claim_of().
struct Claim {
  std::optional<Weights> held = {};
  placement::Version version = {};   // It describes `held`. Its UID may be "".
  bool moves = false;                // the operator releases it when the pod terminates
  std::optional<Weights> next = {};  // the weights that are to replace `held`
  std::optional<placement::Version> incoming = {};  // the version that is being loaded
  bool is_confirmed = false;  // what the engine has under the name can only be `held`
  bool is_changing = false;   // the record is in any phase but kIdle

  friend bool operator==(const Claim&, const Claim&) = default;
};

// The residents of one kept name. During a side-by-side update, the old version is `serving` while
// the new one is `staged`. At rest, both refer to the same resident.
struct KeptName {
  Claim claim = {};
  ResidentPtr staged = {};   // the last one that was loaded for the name
  ResidentPtr serving = {};  // the one with the held weights
  CopyPtr incoming = {};
};

class ResidentTable {
 public:
  using Residents = std::map<std::string, ResidentPtr>;  // The key is the name in the engine.

  // `clock` outlives the table, and the table its leases.
  ResidentTable(const Clock& clock, RequestPath path) : clock_(clock), copies_(path) {}

  [[nodiscard]] ResidentPtr find(const std::string& engine_name) const;
  // Returns null if the name has neither a claim nor a staged resident.
  [[nodiscard]] const KeptName* find_kept(const std::string& name) const;

  [[nodiscard]] const Residents& all() const { return residents_; }

  [[nodiscard]] const Residents& spares() const { return spares_; }

  [[nodiscard]] const std::map<std::string, KeptName>& kept_names() const { return kept_; }

  [[nodiscard]] std::size_t kept_count() const { return residents_.size() - spares_.size(); }

  [[nodiscard]] std::size_t moving_count() const { return moving_count_; }

  [[nodiscard]] CopyIndex& copies() { return copies_; }

  [[nodiscard]] const CopyIndex& copies() const { return copies_; }

  // Adds a spare. Its engine name must be free, and its role must not be kKept; stage() sets that.
  ResidentPtr add(Resident resident);
  // Applies a lifecycle event, and removes the resident if it has left the engine. A resident that
  // is no longer loaded or wanted stops answering for its versions, unless it is a spare that a
  // frontend may still reach.
  void apply(const ResidentPtr& resident, ResidentEvent event);

  void set_claim(const std::string& name, Claim claim);
  // Makes `resident`, which may be null, the staged copy of a kept name. A resident that is then
  // neither staged nor serving becomes superseded, or unwanted if it answers for no version.
  void stage(const std::string& name, const ResidentPtr& resident);
  // Makes `resident` answer the requests for `version`. The model's other demand copies on the same
  // track become outdated. If a frontend routes by name they become unwanted instead, because they
  // have the model's former name, which another model may take.
  void bind(const placement::Version& version, const ResidentPtr& resident,
            Track track = Track::kStable);
  // Call when a model is deleted. Its spares become unwanted unless they answer for another model.
  void drop_model(const std::string& uid);

  // Counts a request, and protects the resident from unloading, until the lease ends. `copy` and
  // `resident` may be null.
  [[nodiscard]] Lease lease(CopyPtr copy, ResidentPtr resident, LoadKind load);
  // Keeps a resident from eviction without counting a request.
  [[nodiscard]] Lease pin(ResidentPtr resident);

  // Notified by each change above. A demand copy that becomes idle counts only while slots are
  // short.
  [[nodiscard]] Broadcast& changed() { return changed_; }

  [[nodiscard]] std::uint64_t generation() const { return generation_; }

  void notify();

  void set_short_of_slots(bool is_short) { is_short_of_slots_ = is_short; }

 private:
  void demote(const ResidentPtr& resident, const KeptName& kept);
  void refresh(const std::string& name);
  void set_kept_version(const ResidentPtr& resident, std::optional<placement::Version> version);
  void use(Resident& resident);
  void release(Resident& resident);

  const Clock& clock_;
  Residents residents_;
  Residents spares_;
  std::map<std::string, KeptName> kept_;
  // With the engine's name of each resident that is kept for it. A rename makes that two.
  std::set<std::pair<placement::Version, std::string>> kept_versions_;
  CopyIndex copies_;
  std::size_t moving_count_ = 0;
  std::uint64_t last_serial_ = 0;
  std::uint64_t uses_ = 0;
  std::uint64_t generation_ = 0;
  bool is_short_of_slots_ = false;
  Broadcast changed_;
};

}  // namespace dynamod::agent
