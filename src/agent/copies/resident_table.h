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

// What the record of a kept name says; see adapter_record.h.
struct Claim {
  std::optional<Weights> held = {};
  placement::Version version = {};  // of `held`; its UID may be ""
  bool moves = false;               // the operator releases it when the pod terminates
  std::optional<Weights> next = {};
  std::optional<placement::Version> incoming = {};  // it is being loaded
  bool is_confirmed = false;  // what the engine has under the name can only be `held`
  bool is_changing = false;

  friend bool operator==(const Claim&, const Claim&) = default;
};

// During an update side by side, the old version is serving while the new one is staged.
struct KeptName {
  Claim claim = {};
  ResidentPtr staged = {};   // the last one that was loaded for the name
  ResidentPtr serving = {};  // the one with the held weights
  CopyPtr incoming = {};
};

class ResidentTable {
 public:
  using Residents = std::map<std::string, ResidentPtr>;  // by the engine's name

  // `clock` outlives the table, and the table its leases.
  ResidentTable(const Clock& clock, RequestPath path) : clock_(clock), copies_(path) {}

  [[nodiscard]] ResidentPtr find(const std::string& engine_name) const;
  // Null if the operator has nothing to do with the name.
  [[nodiscard]] const KeptName* find_kept(const std::string& name) const;

  [[nodiscard]] const Residents& all() const { return residents_; }

  [[nodiscard]] const Residents& spares() const { return spares_; }

  [[nodiscard]] const std::map<std::string, KeptName>& kept_names() const { return kept_; }

  [[nodiscard]] std::size_t kept_count() const { return residents_.size() - spares_.size(); }

  [[nodiscard]] std::size_t moving_count() const { return moving_count_; }

  [[nodiscard]] CopyIndex& copies() { return copies_; }

  // Its engine name must be free, and its role must not be kKept: stage() makes it that.
  ResidentPtr add(Resident resident);
  // One that has left is removed. It loses its versions unless it is loaded and wanted, or is a
  // spare that a frontend may still reach.
  void apply(const ResidentPtr& resident, ResidentEvent event);

  void set_claim(const std::string& name, Claim claim);
  // A resident that is then neither staged nor serving becomes superseded, or unwanted if it
  // answers for no version. `resident` may be null.
  void stage(const std::string& name, const ResidentPtr& resident);
  // The model's other versions that demand loaded on the same track become outdated. With a
  // frontend they have the model's former name, which another model may take, so they become
  // unwanted.
  void bind(const placement::Version& version, const ResidentPtr& resident,
            Track track = Track::kStable);
  // For a deleted model. Spares that answer for no other model become unwanted.
  void drop_model(const std::string& uid);

  // Counts a request. `copy` and `resident` may be null.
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
