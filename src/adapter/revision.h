// Revisions and fingerprints. A revision names one version of a source; all workers compute the
// same one, usually from a listing alone. Revisions are stored in the status of models, so their
// values must not change between releases. Only an adapter's directory is exempt, because a load
// takes it under any revision. A fingerprint is the key under which the cache finds content before
// its digest is known. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "adapter/sources/source.h"
#include "protocol/lora/source_terms.h"

namespace dynamod::adapter {

// The revision that a fetch must return, and the terms that it must meet.
struct Pin {
  std::string revision = {};  // "" for the current one
  // The UID of the model. A modification time can repeat, so one model's cached revision is not
  // used for another without asking the source.
  std::string owner = {};
  lora::SourceTerms terms = {};
  // Hints, as in worker::LoadRequest: other agents, and the content that they or this cache hold.
  std::vector<std::string> peers = {};
  std::string known_digest = {};
  std::optional<Duration> listing_limit = {};  // applies to a resolve; see worker::ResolveHints
  bool wants_digest = false;                   // a resolve then reads all files
  bool only_lists = false;                     // A resolve then reads no file, and checks none.
  bool follows = false;  // The operator's listing also downloads files that have no stated version.
};

// Returns the source's own revision, such as the hub's commit, or else a hash of the files' names,
// sizes, and ETags or modification times and samples. If there are none, it returns "", and the
// caller must download the files and use content_revision().
[[nodiscard]] std::string revision_of(lora::SourceScheme scheme, const Snapshot& snapshot);
[[nodiscard]] std::string content_revision(std::string_view digest);

// Returns whether the revision is a hash computed here, and not the source's own name for a
// version.
[[nodiscard]] bool is_derived_revision(std::string_view revision);

// Whether the hub can be asked for exactly this revision.
[[nodiscard]] bool is_commit(std::string_view revision);

// Returns a fingerprint that stays the same while the location and its listing do. It is a hash, so
// it reveals no secret in the URI.
[[nodiscard]] std::string fingerprint_of(const lora::SourceUri& uri, const Snapshot& snapshot);

// The cache's fingerprint for a pinned fetch. No secret of the URI can be read from it.
[[nodiscard]] std::string fingerprint_of_pin(std::string_view uri, const Pin& pin);

// A fingerprint that only callers with the same `condition` compute; "" leaves it as it is.
[[nodiscard]] std::string narrow_fingerprint(std::string fingerprint, std::string_view condition);

// Returns the error for a source that no longer has the wanted revision. Its kind is kGone, which
// is reported as SourceChanged.
[[nodiscard]] std::unexpected<Error> source_changed(std::string_view uri, std::string_view wanted,
                                                    std::string_view found);

}  // namespace dynamod::adapter
