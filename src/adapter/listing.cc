#include "adapter/listing.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <vector>

#include "adapter/revision.h"
#include "adapter/verify/inspect.h"

namespace dynamod::adapter {

namespace {

std::optional<Duration> age_of_newest(const std::vector<SourceFile>& files, WallTime now) {
  // The header Date has whole seconds, and some servers renew it only once a second.
  constexpr Duration kDateLag = std::chrono::seconds(2);
  std::optional<Duration> newest;
  for (const SourceFile& file : files) {
    const WallTime listed_at = file.listed_at.value_or(now);
    // Some servers date every file at the epoch.
    if (!file.written_at || std::min(*file.written_at, listed_at) <= WallTime())
      return std::nullopt;
    const Duration age = listed_at - *file.written_at;
    if (age < -kDateLag) return std::nullopt;
    newest = std::clamp(age, Duration::zero(), newest.value_or(lora::kListedAgeMax));
  }
  return newest;
}

}  // namespace

lora::Listing listing_of(lora::SourceScheme scheme, const Snapshot& snapshot, WallTime now) {
  // A registry shows a version only when all of it has been pushed.
  if (scheme == lora::SourceScheme::kOci) return {.age = lora::kListedAgeMax};
  Snapshot weights{.files = snapshot.files};
  if (snapshot.form == Snapshot::Form::kFiles)
    std::erase_if(weights.files, [](const SourceFile& file) { return file.name != kWeightsFile; });
  lora::Listing listing{.weights = revision_of(scheme, weights),
                        .age = age_of_newest(snapshot.files, now),
                        .weights_age = age_of_newest(weights.files, now)};
  // The hub dates only the last commit, which need not have changed the weights.
  if (scheme == lora::SourceScheme::kHf && listing.age) listing.weights_age = lora::kListedAgeMax;
  return listing;
}

}  // namespace dynamod::adapter
