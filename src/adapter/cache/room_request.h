// How an agent asks `dynamod serve`, which shares its cache, for an engine with room for an
// adapter. The cache keeps the last request that needs the vocabulary, and the last other one.
// Blocking.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"

namespace dynamod::adapter {

struct RoomRequest {
  std::string name = {};          // Clients use this name for the adapter, whose files have passed.
  unsigned rank = 0;              // It is 0 if the engine's rank limit is enough.
  bool needs_vocabulary = false;  // The engine would skip its embed_tokens or lm_head.

  friend bool operator==(const RoomRequest&, const RoomRequest&) = default;
};

// `root` is the cache's directory. The errors are those of disk_error().
[[nodiscard]] Result<> write_room_request(const std::string& root, const RoomRequest& request);
// Leaves out a request that cannot be read.
[[nodiscard]] std::vector<RoomRequest> read_room_requests(const std::string& root);
[[nodiscard]] Result<> remove_room_request(const std::string& root, const RoomRequest& request);

}  // namespace dynamod::adapter
