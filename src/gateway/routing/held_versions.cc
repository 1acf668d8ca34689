#include "gateway/routing/held_versions.h"

#include <algorithm>
#include <utility>

#include "protocol/placement/version.h"

namespace dynamod::gateway {

namespace {

// For a version that names only its source, the kept copies define the content. A spare copy with
// other content is from before an overwrite, and stays outdated while there is no kept copy.
void mark_outdated(HeldVersions& versions, const placement::Version& wanted,
                   std::span<const Candidate> workers) {
  const auto entries = entries_of(versions, wanted.uid);
  const auto for_each_loaded = [&](bool is_kept, const auto& visit) {
    for (auto& [uid, held] : entries) {
      if (!wanted.is_served_by(held.version)) continue;
      // NOLINTNEXTLINE(misc-const-correctness): some visitors change it
      for (HeldCopy& copy : held.copies) {
        if (copy.is_kept == is_kept && copy.state == placement::CopyState::kLoaded)
          visit(held, copy);
      }
    }
  };
  bool has_spare = false;
  for_each_loaded(false, [&](const HeldVersion&, const HeldCopy&) { has_spare = true; });
  if (!has_spare) return;
  std::vector<std::pair<const HeldVersion*, Text>> kept;
  for_each_loaded(true, [&](const HeldVersion& held, const HeldCopy& copy) {
    if (workers[copy.worker].load.availability == Availability::kDisconnected) return;
    const std::pair entry(&held, copy.content);
    if (std::ranges::find(kept, entry) == kept.end()) kept.push_back(entry);
  });
  if (kept.empty()) return;
  std::vector<bool> has_outdated(workers.size());
  for_each_loaded(false, [&](const HeldVersion& held, HeldCopy& copy) {
    copy.is_outdated = std::ranges::none_of(kept, [&](const auto& other) {
      const auto& [version, content] = other;
      return !content.empty() && !copy.content.empty() ? content == copy.content : version == &held;
    });
    if (copy.is_outdated && !copy.is_canary) has_outdated[copy.worker] = true;
  });
  // An agent that does not know which of its spares is outdated may answer with any.
  for_each_loaded(false, [&](const HeldVersion&, HeldCopy& copy) {
    copy.is_outdated = copy.is_outdated || has_outdated[copy.worker];
  });
}

}  // namespace

Text content_on(const HeldVersion& held, WorkerId worker) {
  return std::ranges::find(held.copies, worker, &HeldCopy::worker)->content;
}

void find_holders(HeldVersions& versions, const placement::Version& wanted, Holders holders,
                  std::span<Candidate> workers) {
  const bool names_content = placement::accepts_canary_copy(wanted);
  if (!names_content) mark_outdated(versions, wanted, workers);
  for (auto& [uid, held] : entries_of(versions, wanted.uid)) {
    if (!wanted.is_served_by(held.version)) continue;
    for (const HeldCopy& copy : held.copies) {
      Candidate& worker = workers[copy.worker];
      const bool is_loading = copy.state == placement::CopyState::kLoading;
      if (copy.state == placement::CopyState::kGone) continue;
      if ((copy.is_canary || copy.is_outdated) && !names_content) continue;
      if (is_loading && (holders == Holders::kLoadedOnly || worker.is_holder())) continue;
      const bool has_files = worker.affinity.presence == Presence::kOnDisk;
      const Presence pending = has_files ? Presence::kLoading : Presence::kDownloading;
      worker.affinity.presence = is_loading ? pending : Presence::kLoaded;
      worker.affinity.requests = copy.others + copy.own;
      worker.held = &held;
    }
  }
}

}  // namespace dynamod::gateway
