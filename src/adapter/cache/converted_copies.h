// An agent's converted copies of the adapters that it holds (convert/conversion_plan.h). They are
// at holds/<agent>/converted-1/<digest>/<type>. Calls block unless they say otherwise.
//
// A copy appears whole, and never changes. It is part of the hold on its original, so whatever ends
// that hold removes it, also after a crash, and it lasts as long as the engine may read it. It is
// not synced to disk, because `dynamod serve` removes all holds when it starts.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "adapter/cache/cache.h"
#include "adapter/convert/narrow_floats.h"
#include "base/result.h"

namespace dynamod::adapter {

inline constexpr const char* kConvertedDirectory = "converted-1";

struct ConvertedCopy {
  std::string directory;
  bool is_new = false;
};

// Returns the copy of a held adapter, and makes it if there is none. Returns nothing for an adapter
// that is not converted, or that another call is converting. Error kTooLarge if the cache has too
// little room. An error leaves no files.
[[nodiscard]] Result<std::optional<ConvertedCopy>> ensure_converted(Cache& cache,
                                                                    const std::string& digest,
                                                                    NarrowType type);

// Returns the original's directory if `path` is a copy of this agent, and otherwise `path`. It does
// not block.
[[nodiscard]] std::string original_directory(const Cache& cache, const std::string& path);

// Removes all copies of this agent.
[[nodiscard]] Result<> remove_converted(const Cache& cache);

// Returns the size of all agents' copies in the cache at `root`.
[[nodiscard]] std::uint64_t converted_bytes(const std::string& root);

struct ConversionRoom {
  std::uint64_t pinned_bytes = 0;     // This counts held adapters and all copies, with the new one.
  std::uint64_t available_bytes = 0;  // The volume can give this much more, after evictions.
  std::uint64_t limit_bytes = 0;      // This is --cache-size, or 0 without one.
};

// Copies cannot be evicted, so none is made once they and the held adapters take half of the
// cache's room. The other half is left for downloads. Pure.
[[nodiscard]] bool may_convert(const ConversionRoom& room);

}  // namespace dynamod::adapter
