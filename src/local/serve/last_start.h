// Compares the command line of `dynamod serve` with that of its last start. It applies only where
// it differs, so that a restart undoes no release. Pure.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "local/serve/adapter_search.h"
#include "local/serve/remembered_models.h"

namespace dynamod::serve {

// An adapter that the command line has named.
struct NamedAdapter {
  std::string uri = {};
  std::string stamp = {};   // It is "" for a remote source, and if release 0.4 has started.
  std::string digest = {};  // It is "" if the files were not read.
  bool has_left = false;    // The command line no longer names it, and its model is parked.

  friend bool operator==(const NamedAdapter&, const NamedAdapter&) = default;
};

using LastStart = std::map<std::string, NamedAdapter>;  // The key is the adapter's name.

[[nodiscard]] std::string encode_last_start(const LastStart& start);
// Error kInvalid if the text is damaged, or if a later release has written it.
[[nodiscard]] Result<LastStart> decode_last_start(std::string_view text);
// Derives it from the models, where no start has recorded it.
[[nodiscard]] LastStart infer_last_start(std::span<const RememberedModel> models);

// A directory is unchanged if it has this stamp, or else one of these digests.
struct SeenFiles {
  bool is_same_source = false;
  std::string stamp = {};
  std::set<std::string> digests = {};
  bool accepts_any = false;  // The source is remote, or what the last start found is not known.
};

// Files that `set`, `canary set` or --watch has read since then count as seen, so that they stay
// a canary, or stay rolled back. `model` is null if the adapter has none.
[[nodiscard]] SeenFiles seen_files(const FoundAdapter& adapter, const LastStart& start,
                                   const kinds::DynamoModel* model,
                                   std::span<const kinds::SourceRevision> history = {});

enum class WatchStep : std::uint8_t {
  kPropose,
  kKeep,    // They were read before, and serve, are a canary, or were rejected.
  kWait,    // A proposal would replace the user's, which the operator has yet to handle.
  kPinned,  // The user's own digest rules them out.
};

// Decides what --watch does with the files that it has checked, whose adapter has a model.
[[nodiscard]] WatchStep watch_step(const kinds::DynamoModel& model, const std::string& uri,
                                   const std::string& digest);

struct Absent {
  std::set<std::string> leaving = {};   // The command line no longer names them.
  std::set<std::string> spared = {};    // They would leave, but an argument may be mistyped.
  std::set<std::string> stranded = {};  // It names their directory, which is missing or empty.
};

// Sorts the adapters of the last start that the search has not found. A mistyped path must not
// stop anything, so none leaves while the search has a problem or a new argument has no adapters.
// `awaits_files` takes a URI, and answers as the function of that name.
[[nodiscard]] Absent absent_adapters(const LastStart& start, const AdapterSearch& search,
                                     const std::function<bool(const std::string&)>& awaits_files);

// Says how the model differs from what a first start would make of the command line, such as
// "added" or "has a canary at 10 %". Returns "" if it does not.
[[nodiscard]] std::string kept_text(const kinds::DynamoModel& model, const LastStart& start);

}  // namespace dynamod::serve
