// Versions are ordered by UID, source and revision, so each lookup is a short range of the map.
#include "agent/copies/copy_index.h"

#include <algorithm>
#include <utility>

namespace dynamod::agent {

namespace {

// A URI that changes while its content does not, such as a signed one, adds a version each time.
constexpr std::size_t kVersionsPerResidentMax = 4;

bool is_kept_copy(const CopyEntry& copy) {
  return copy.resident && copy.resident->kept_version == copy.version;
}

// A released copy is reported as gone: a gateway would otherwise use it forever.
bool is_offered(const Resident& resident, RequestPath path) {
  if (path == RequestPath::kByName) return resident.state != ResidentState::kUnloading;
  return resident.is_open() && resident.role != Role::kReleased;
}

placement::Copy view_of(const CopyEntry& copy, RequestPath path) {
  using placement::CopyState;
  const bool is_loaded = copy.resident && is_offered(*copy.resident, path) &&
                         (!copy.is_withdrawn || is_kept_copy(copy));
  const CopyState otherwise = copy.loads > 0 ? CopyState::kLoading : CopyState::kGone;
  const std::string digest = is_loaded ? copy.resident->weights.digest : "";
  return {.version = copy.version,
          .name = copy.name,
          .state = is_loaded ? CopyState::kLoaded : otherwise,
          .is_kept = is_kept_copy(copy),
          .requests = copy.requests,
          .is_canary = copy.is_canary || copy.is_overwritten,
          .content = digest.empty() ? "" : "sha256:" + digest};
}

}  // namespace

CopyPtr CopyIndex::find_open(const placement::Version& version) const {
  return find(version, [](const Resident& resident) { return resident.is_open(); });
}

CopyPtr CopyIndex::find_closed(const placement::Version& version) const {
  return find(version, [](const Resident& resident) {
    return resident.is_closed && resident.state == ResidentState::kLoaded &&
           resident.role == Role::kDemand;
  });
}

CopyPtr CopyIndex::find(const placement::Version& version,
                        bool (*is_usable)(const Resident&)) const {
  CopyPtr best;
  const placement::Version any_digest{version.uid, version.source, version.revision};
  for (auto next = copies_.lower_bound(any_digest);
       next != copies_.end() && any_digest.is_served_by(next->first); ++next) {
    const CopyPtr& copy = next->second;
    if (!version.is_served_by(copy->version)) continue;
    const bool is_identified =
        placement::accepts_canary_copy(version) || copy->version.revision == version.revision;
    if (copy->is_canary && !is_identified) continue;
    if (copy->is_overwritten && !placement::accepts_canary_copy(version)) continue;
    if (!copy->resident || !is_usable(*copy->resident)) continue;
    if (!best || is_kept_copy(*copy)) best = copy;
  }
  return best;
}

CopyPtr CopyIndex::entry(const placement::Version& version, const std::string& name) {
  CopyPtr& copy = copies_[version];
  if (!copy) copy = std::make_shared<CopyEntry>(CopyEntry{version, name});
  return copy;
}

std::vector<CopyPtr> CopyIndex::copies_of(const std::string& uid) const {
  std::vector<CopyPtr> found;
  for (auto next = copies_.lower_bound({uid}); next != copies_.end() && next->first.uid == uid;
       ++next) {
    found.push_back(next->second);
  }
  return found;
}

void CopyIndex::bind(const placement::Version& version, const ResidentPtr& resident, Track track) {
  if (path_ == RequestPath::kByName) {
    if (resident->kept_version.value_or(version) != version) return;
    unbind_all(*resident);
  }
  const CopyPtr copy = entry(version, resident->name);
  copy->is_withdrawn = false;
  copy->is_canary = track == Track::kCanary && resident->kept_version != version;
  if (copy->resident != resident) {
    if (copy->resident) std::erase(copy->resident->versions, version);
    copy->resident = resident;
    copy->name = resident->name;
    resident->versions.push_back(version);
  }
  copy->is_overwritten = false;
  changed(copy, Urgency::kHoldings);
  if (path_ == RequestPath::kByVersion && !copy->is_canary) mark_overwritten(copy);
  if (resident->versions.size() <= kVersionsPerResidentMax) return;
  const std::size_t oldest = resident->kept_version == resident->versions.front() ? 1 : 0;
  unbind(CopyPtr(copies_.at(resident->versions[oldest])));
}

// If two copies have the same source, the kept one is current, or else the one that was bound last.
void CopyIndex::mark_overwritten(const CopyPtr& bound) {
  for (const CopyPtr& other : copies_of(bound->version.uid)) {
    if (other->version.source != bound->version.source || !other->resident ||
        other->resident->weights == bound->resident->weights) {
      continue;
    }
    const CopyPtr& older = is_kept_copy(*other) ? bound : other;
    if (!is_kept_copy(*older) && !std::exchange(older->is_overwritten, true)) {
      changed(older, Urgency::kHoldings);
    }
  }
}

void CopyIndex::unbind(const CopyPtr& copy) {
  if (!copy->resident) return;
  std::erase(copy->resident->versions, copy->version);
  copy->resident.reset();
  copy->is_overwritten = false;
  if (on_unbind_) on_unbind_(copy->version);
  changed(copy, Urgency::kHoldings);
}

void CopyIndex::unbind_all(Resident& resident) {
  while (!resident.versions.empty()) unbind(CopyPtr(copies_.at(resident.versions.back())));
}

void CopyIndex::withdraw_others(const std::string& uid, const std::string& digest) {
  for (const CopyPtr& copy : copies_of(uid)) {
    copy->is_withdrawn = copy->version.digest != digest;
    changed(copy, Urgency::kHoldings);
  }
}

void CopyIndex::report(const Resident& resident) {
  for (const placement::Version& version : resident.versions) {
    changed(copies_.at(version), Urgency::kHoldings);
  }
}

void CopyIndex::begin_load(const CopyPtr& copy) {
  ++copy->loads;
  changed(copy, Urgency::kHoldings);
}

void CopyIndex::end_load(const CopyPtr& copy) {
  --copy->loads;
  changed(copy, Urgency::kHoldings);
}

void CopyIndex::begin_request(const CopyPtr& copy) {
  ++requests_;
  if (!copy) return announce(Urgency::kCounts);
  ++copy->requests;
  changed(copy, Urgency::kCounts);
}

void CopyIndex::end_request(const CopyPtr& copy) {
  if (--requests_ == 0) idle_.notify_all();
  if (!copy) return announce(Urgency::kCounts);
  --copy->requests;
  changed(copy, Urgency::kCounts);
}

void CopyIndex::changed(const CopyPtr& copy, Urgency urgency) {
  if (listener_ && !std::exchange(copy->is_unreported, true)) unreported_.push_back(copy);
  announce(urgency);
  if (!copy->resident && copy->loads == 0 && copy->requests == 0) copies_.erase(copy->version);
}

void CopyIndex::set_listener(std::function<void(Urgency)> listener) {
  listener_ = std::move(listener);
  (void)take_changes();
}

void CopyIndex::announce(Urgency urgency) const {
  if (listener_) listener_(urgency);
}

std::vector<placement::Copy> CopyIndex::take_changes() {
  std::vector<placement::Copy> views;
  for (const CopyPtr& copy : unreported_) {
    copy->is_unreported = false;
    views.push_back(view_of(*copy, path_));
  }
  unreported_.clear();
  return views;
}

std::vector<placement::Copy> CopyIndex::snapshot() const {
  std::vector<placement::Copy> views;
  for (const auto& [version, copy] : copies_) {
    placement::Copy view = view_of(*copy, path_);
    if (view.state != placement::CopyState::kGone) views.push_back(std::move(view));
  }
  return views;
}

}  // namespace dynamod::agent
