// Each change is announced as one of the counts, so that it reaches the gateways within their
// interval.
#include "agent/copies/work_tracker.h"

#include <set>
#include <utility>

namespace dynamod::agent {

WorkTracker::Prefill::Prefill(WorkTracker& tracker, const placement::Prompt& prompt,
                              const placement::Version& version, placement::FirstToken first_token)
    : tracker_(&tracker),
      entry_(tracker.meter_.begin_prefill(prompt, version, first_token, tracker.clock_.now())) {
  tracker.copies_.announce(Urgency::kCounts);
}

void WorkTracker::Prefill::end(placement::WorkMeter::End how) {
  WorkTracker* const tracker = std::exchange(tracker_, nullptr);
  if (tracker == nullptr) return;
  tracker->meter_.end_prefill(entry_, how, tracker->clock_.now());
  tracker->copies_.announce(Urgency::kCounts);
}

WorkTracker::WorkTracker(const Clock& clock, Storage& storage, const CopyIndex& copies)
    : clock_(clock),
      storage_(storage),
      copies_(copies),
      waiting_([&copies] { copies.announce(Urgency::kCounts); }) {}

void WorkTracker::note_files(const placement::Version& version, const std::string& digest) {
  const std::uint64_t key = placement::files_key(version);
  meter_.files().touch(key);
  digests_[key] = digest;
  copies_.announce(Urgency::kCounts);
}

Task<> WorkTracker::check_files() {
  std::erase_if(digests_,
                [this](const auto& entry) { return !meter_.files().contains(entry.first); });
  if (digests_.empty()) co_return;
  std::set<std::string> digests;
  for (const auto& [key, digest] : digests_) digests.insert(digest);
  const Result<std::set<std::string>> missing = co_await storage_.find_missing(std::move(digests));
  if (!missing || missing->empty()) co_return;
  for (const auto& [key, digest] : digests_) {
    if (missing->contains(digest)) meter_.files().erase(key);
  }
  copies_.announce(Urgency::kCounts);
}

}  // namespace dynamod::agent
