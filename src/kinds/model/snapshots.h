// What dynamod has read from a model's local directories, on one machine. A trainer reuses its
// output directory, so a version there is its content and not its path. Pure.
//
// The annotation tells a digest that dynamod has pinned from one that the user has written. It also
// shows which files were seen last, so that a restart does not release them a second time.
//
// A version that is loaded on demand has no digest in its spec, because adding one would be an
// update, with another load. Its accepted source revision binds it to the content of its first
// load, and the annotation records that content's digest.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "kinds/model/dynamo_model.h"

namespace dynamod::kinds {

inline constexpr std::string_view kSnapshotsAnnotation = "dynamod.dev/snapshots";
// "true" on a DynamoModel: `serve` has just started, and waits for the model's outcome. Until it
// removes this, /health of a gateway with --await-models waits too.
inline constexpr std::string_view kRestoringAnnotation = "dynamod.dev/restoring";
// This exceeds the sources of a model's spec and its history together.
inline constexpr std::size_t kSnapshotsMax = 16;

struct Snapshot {
  std::string uri = {};
  std::string stamp = {};   // See adapter::local_stamp(). It is "" if it is not known.
  std::string digest = {};  // It is "" until the files have been read.
  bool loaded = false;      // Workers have loaded it for a source without a digest.

  static constexpr void fields(auto&& field) {
    field("uri", &Snapshot::uri);
    field("stamp", &Snapshot::stamp);
    field("digest", &Snapshot::digest);
    field("loaded", &Snapshot::loaded);
  }

  friend bool operator==(const Snapshot&, const Snapshot&) = default;
};

struct Snapshots {
  std::int64_t version = 1;
  std::vector<Snapshot> entries = {};  // The one that was seen last comes first.

  static constexpr void fields(auto&& field) {
    field("version", &Snapshots::version, kube::kRequired);
    field("entries", &Snapshots::entries);
  }

  // Returns what the directory had when it was last read, or null.
  [[nodiscard]] const Snapshot* last_seen(std::string_view uri) const;
  [[nodiscard]] const Snapshot* find(std::string_view uri, std::string_view digest) const;
  // Returns whether dynamod has written the source's digest, and not the user.
  [[nodiscard]] bool has_pinned(const ModelSource& source) const;
  // Returns the source's own digest, or else that of its first load, or "".
  [[nodiscard]] std::string digest_of(const ModelSource& source) const;

  // Makes `seen` the last that was seen. At the limit, it drops the oldest entry that `spec` does
  // not use.
  void note_seen(Snapshot seen, const DynamoModelSpec& spec);
  // Records what workers have loaded from `uri` for a source without a digest.
  void note_loaded(const std::string& uri, const std::string& digest);
  // Hands the digest over to the user, who has written it.
  void forget(std::string_view digest);

  friend bool operator==(const Snapshots&, const Snapshots&) = default;
};

// Returns nothing if the text is empty or damaged, or has another version.
[[nodiscard]] std::optional<Snapshots> parse_snapshots(std::string_view text);
[[nodiscard]] std::optional<Snapshots> snapshots_of(const DynamoModel& model);
[[nodiscard]] std::string encode_snapshots(const Snapshots& snapshots);

// Returns the path of a file:// URI, or "".
[[nodiscard]] std::string local_path(std::string_view uri);
// Returns whether the source is local, and is not meant to follow its files.
[[nodiscard]] bool takes_snapshots(const ModelSource& source);

// Returns the digest that all ready endpoints report, or "".
[[nodiscard]] std::string ready_digest(const DynamoModelStatus& status);

}  // namespace dynamod::kinds
