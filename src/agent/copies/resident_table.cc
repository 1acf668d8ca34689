#include "agent/copies/resident_table.h"

#include <algorithm>
#include <utility>

namespace dynamod::agent {

namespace {

bool is_moving(const Claim& claim) {
  return claim.held && claim.moves;
}

bool has_held_weights(const ResidentPtr& resident, const Claim& claim) {
  return resident && resident->state == ResidentState::kLoaded && resident->weights == claim.held;
}

}  // namespace

ResidentPtr ResidentTable::find(const std::string& engine_name) const {
  const auto found = residents_.find(engine_name);
  return found == residents_.end() ? nullptr : found->second;
}

const KeptName* ResidentTable::find_kept(const std::string& name) const {
  const auto found = kept_.find(name);
  return found == kept_.end() ? nullptr : &found->second;
}

ResidentPtr ResidentTable::add(Resident resident) {
  DYN_ASSERT(resident.role != Role::kKept && !residents_.contains(resident.engine_name));
  const auto added = std::make_shared<Resident>(std::move(resident));
  added->serial = ++last_serial_;
  added->state_since = clock_.now();
  use(*added);
  residents_[added->engine_name] = added;
  spares_[added->engine_name] = added;
  notify();
  return added;
}

void ResidentTable::apply(const ResidentPtr& resident, ResidentEvent event) {
  DYN_ASSERT(event != ResidentEvent::kUnloadBegan || resident->leases == 0);
  Lifecycle& now = *resident;
  const Lifecycle before = std::exchange(now, transition(now, event));
  if (now == before) return;
  const bool is_kept = now.role == Role::kKept;
  const bool is_gone = now.state == ResidentState::kGone;
  const bool has_new_state = now.state != before.state;
  if (has_new_state) resident->state_since = clock_.now();
  if (now.is_closed && !before.is_closed) resident->closed_at = clock_.now();
  if ((is_kept && !is_gone) != (before.role == Role::kKept)) copies_.announce(Urgency::kHoldings);
  const bool may_be_reached = copies_.path() == RequestPath::kByName && !is_kept && !is_gone;
  const bool has_stopped = has_new_state && now.state != ResidentState::kLoaded;
  if (!may_be_reached && (has_stopped || now.role == Role::kUnwanted))
    copies_.unbind_all(*resident);
  copies_.report(*resident);
  if (is_kept && has_new_state) refresh(resident->name);
  if (is_gone) residents_.erase(resident->engine_name);
  if (now.role == Role::kKept || is_gone) {
    spares_.erase(resident->engine_name);
  } else {
    spares_[resident->engine_name] = resident;
  }
  notify();
}

void ResidentTable::set_claim(const std::string& name, Claim claim) {
  const KeptName* known = find_kept(name);
  if (known == nullptr ? claim == Claim() : known->claim == claim) return;
  KeptName& kept = kept_[name];
  if (is_moving(kept.claim)) --moving_count_;
  if (is_moving(claim)) ++moving_count_;
  if (claim.incoming != kept.claim.incoming) {
    if (kept.incoming) copies_.end_load(std::exchange(kept.incoming, nullptr));
    if (claim.incoming && !claim.incoming->uid.empty()) {
      kept.incoming = copies_.entry(*claim.incoming, name);
      copies_.begin_load(kept.incoming);
    }
  }
  kept.claim = std::move(claim);
  refresh(name);
  notify();
}

void ResidentTable::stage(const std::string& name, const ResidentPtr& resident) {
  KeptName& kept = kept_[name];
  const ResidentPtr before = std::exchange(kept.staged, resident);
  if (resident) {
    resident->is_revoked = false;
    apply(resident, ResidentEvent::kStaged);
  }
  demote(before, kept);
  refresh(name);
  notify();
}

void ResidentTable::demote(const ResidentPtr& resident, const KeptName& kept) {
  if (!resident || resident == kept.staged || resident == kept.serving) return;
  use(*resident);  // its idle time begins now
  apply(resident,
        resident->versions.empty() ? ResidentEvent::kAbandoned : ResidentEvent::kReplaced);
}

// Derives `serving` and its version from the claim and the staged resident.
void ResidentTable::refresh(const std::string& name) {
  const auto entry = kept_.find(name);
  KeptName& kept = entry->second;
  const Claim& claim = kept.claim;
  if (kept.staged && kept.staged->state == ResidentState::kGone) kept.staged.reset();
  if (kept.staged && kept.staged->weights.directory.empty() && claim.held && claim.is_confirmed) {
    kept.staged->weights = *claim.held;
  }
  const ResidentPtr before = kept.serving;
  if (has_held_weights(kept.staged, claim)) kept.serving = kept.staged;
  if (!has_held_weights(kept.serving, claim)) kept.serving.reset();
  if (before && before != kept.serving) set_kept_version(before, std::nullopt);
  if (kept.serving && kept.serving->kept_version != claim.version) {
    set_kept_version(kept.serving, claim.version);
  }
  demote(before, kept);
  if (claim == Claim() && !kept.staged) kept_.erase(entry);
}

// The previous version passes to another resident that is kept for it, if there is one.
void ResidentTable::set_kept_version(const ResidentPtr& resident,
                                     std::optional<placement::Version> version) {
  if (const auto previous = std::exchange(resident->kept_version, version)) {
    kept_versions_.erase({*previous, resident->engine_name});
    const auto other = kept_versions_.lower_bound({*previous, ""});
    if (other != kept_versions_.end() && other->first == *previous) {
      bind(*previous, residents_.at(other->second));
    }
  }
  if (version && !version->uid.empty()) {
    kept_versions_.emplace(*version, resident->engine_name);
    bind(*version, resident);
  }
  copies_.report(*resident);
}

void ResidentTable::bind(const placement::Version& version, const ResidentPtr& resident,
                         Track track) {
  const ResidentEvent outdated = copies_.path() == RequestPath::kByName ? ResidentEvent::kDismissed
                                                                        : ResidentEvent::kOvertaken;
  for (const CopyPtr& copy : copies_.copies_of(version.uid)) {
    const ResidentPtr other = copy->resident;
    if (!other || other == resident || other->role == Role::kKept) continue;
    // After a rename, the copy under the former name loses its last version to this one.
    if (other->versions == std::vector{version}) {
      apply(other, ResidentEvent::kDismissed);
    } else if (other->role == Role::kDemand && copy->is_canary == (track == Track::kCanary)) {
      apply(other, outdated);
    }
  }
  copies_.bind(version, resident, track);
  notify();
}

void ResidentTable::drop_model(const std::string& uid) {
  for (const CopyPtr& copy : copies_.copies_of(uid)) {
    const ResidentPtr resident = copy->resident;
    if (!resident) continue;
    if (copies_.path() == RequestPath::kByVersion) copies_.unbind(copy);
    const auto is_other = [&uid](const placement::Version& version) { return version.uid != uid; };
    resident->is_revoked = std::ranges::none_of(resident->versions, is_other);
    if (resident->is_revoked) apply(resident, ResidentEvent::kDismissed);
  }
}

Lease ResidentTable::lease(CopyPtr copy, ResidentPtr resident, LoadKind load) {
  Lease::Terms terms{.load = load};
  if (resident) {
    DYN_ASSERT(resident->state == ResidentState::kLoaded);
    ++resident->leases;
    terms.engine_name = resident->engine_name;
    terms.serial = resident->serial;
    if (!resident->weights.digest.empty()) terms.digest = "sha256:" + resident->weights.digest;
  }
  copies_.begin_request(copy);
  return {std::move(terms), [this, copy = std::move(copy), resident = std::move(resident)] {
            copies_.end_request(copy);
            if (resident) release(*resident);
          }};
}

Lease ResidentTable::pin(ResidentPtr resident) {
  ++resident->leases;
  return {{}, [this, resident = std::move(resident)] { release(*resident); }};
}

void ResidentTable::use(Resident& resident) {
  resident.last_used = clock_.now();
  resident.use_order = ++uses_;
}

void ResidentTable::release(Resident& resident) {
  use(resident);
  if (--resident.leases > 0) return;
  const bool stays =
      resident.role == Role::kKept || (resident.role == Role::kDemand && !is_short_of_slots_);
  if (!stays || resident.is_closed) notify();
}

void ResidentTable::notify() {
  ++generation_;
  changed_.notify_all();
}

}  // namespace dynamod::agent
