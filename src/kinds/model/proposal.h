// How a command proposes a version of a DynamoModel, and how it learns the outcome. Pure.
//
// A proposal is the value of the annotation dynamod.dev/reconcile. Any text proposes the present
// files. A first word narrows that: "files TOKEN", "files=DIGEST TOKEN", "canary TOKEN" or
// "version=DIGEST TOKEN". The operator repeats the value in the status once it has acted on it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "kinds/model/dynamo_model.h"

namespace dynamod::kinds {

// Limits the status's copy of a request, because an annotation may have 256 kB.
inline constexpr std::size_t kHandledRequestBytesMax = 256;

struct Proposal {
  enum class Kind : std::uint8_t {
    kAllFiles,     // the present files of spec.source, and of a canary with another URI
    kFiles,        // the present files of spec.source
    kCanaryFiles,  // the present files of spec.canary.source
    kVersion,      // content that the source may no longer have
  };

  Kind kind = Kind::kAllFiles;
  // kVersion needs it. With kFiles, it says that the sender has read those files into the cache.
  std::string digest = {};

  friend bool operator==(const Proposal&, const Proposal&) = default;
};

// `token` makes the value a new one.
[[nodiscard]] std::string encode_proposal(const Proposal& proposal, std::string_view token);
// Reads the annotation, whether or not it was handled. A "version=" with a malformed digest is a
// kVersion without one, which proposes nothing.
[[nodiscard]] Proposal proposal_of(const DynamoModel& model);

// These say whether the status is from before the current value of dynamod.dev/reconcile, of
// dynamod.dev/retry, or of either.
[[nodiscard]] bool has_pending_proposal(const DynamoModel& model);
[[nodiscard]] bool has_pending_retry(const DynamoModel& model);

[[nodiscard]] inline bool has_pending_request(const DynamoModel& model) {
  return has_pending_proposal(model) || has_pending_retry(model);
}

// Whether the operator works towards another version than the accepted one, or has failed to.
[[nodiscard]] bool is_update_pending(const DynamoModel& model);

[[nodiscard]] inline bool is_parked(const kube::ObjectMeta& metadata) {
  return !metadata.annotation(kParkedAnnotation).empty();
}

// The files that a source had when they were last read. Either name of them may be unknown.
struct SeenFiles {
  std::string source = {};  // This is the SHA-256 of the URI.
  std::string revision = {};
  std::string digest = {};

  static constexpr void fields(auto&& field) {
    field("source", &SeenFiles::source, kube::kRequired);
    field("revision", &SeenFiles::revision);
    field("digest", &SeenFiles::digest);
  }

  friend bool operator==(const SeenFiles&, const SeenFiles&) = default;
};

inline constexpr std::size_t kSeenSourcesMax = 4;

// These read and write the annotation dynamod.dev/seen, whose newest entry is the first. A
// malformed annotation has no entries.
[[nodiscard]] std::vector<SeenFiles> seen_of(const DynamoModel& model);
[[nodiscard]] std::string encode_seen(const std::vector<SeenFiles>& seen);

// Returns the files that spec.source had last, whether they were accepted, rolled back or aborted.
// Only other files count as new ones.
[[nodiscard]] SeenFiles last_seen(const DynamoModel& model);

}  // namespace dynamod::kinds
