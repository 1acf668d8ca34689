// The revision of a source: one word for its content, on which all workers agree. Pure.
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
  std::optional<Duration> listing_limit = {};  // of a resolve, as in worker::ResolveHints
  bool wants_digest = false;                   // a resolve then reads all files
};

// The hub's commit, else a hash of the files' names, sizes, and ETags or modification times.
// Returns "" if the source has none of these; then content_revision() applies.
[[nodiscard]] std::string revision_of(lora::SourceScheme scheme, const Snapshot& snapshot);
[[nodiscard]] std::string content_revision(std::string_view digest);

// Whether it is a hash that one of these two has made, and not the source's own name for a version.
[[nodiscard]] bool is_derived_revision(std::string_view revision);

// Whether the hub can be asked for exactly this revision.
[[nodiscard]] bool is_commit(std::string_view revision);

// The same for the same content of the same place; no secret of the URI can be read from it.
[[nodiscard]] std::string fingerprint_of(const lora::SourceUri& uri, const Snapshot& snapshot);

// The cache's fingerprint for a pinned fetch. No secret of the URI can be read from it.
[[nodiscard]] std::string fingerprint_of_pin(std::string_view uri, const Pin& pin);

// A fingerprint that only callers with the same `condition` compute; "" leaves it as it is.
[[nodiscard]] std::string narrow_fingerprint(std::string fingerprint, std::string_view condition);

// Error kGone, whose reason is SourceChanged.
[[nodiscard]] std::unexpected<Error> source_changed(std::string_view uri, std::string_view wanted,
                                                    std::string_view found);

}  // namespace dynamod::adapter
