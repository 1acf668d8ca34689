// How an agent asks `dynamod serve`, which shares its cache, for an engine with a higher rank limit.
// The cache has one request, rank-request-1, which the next replaces. Blocking.
#pragma once

#include <optional>
#include <string>

#include "base/result.h"

namespace dynamod::adapter {

struct RankRequest {
  std::string name = {};  // Clients use this name for the adapter, whose files have passed.
  unsigned rank = 0;

  friend bool operator==(const RankRequest&, const RankRequest&) = default;
};

// `root` is the cache's directory. The errors are those of disk_error().
[[nodiscard]] Result<> write_rank_request(const std::string& root, const RankRequest& request);
// Returns nothing if there is no request, or if it cannot be read.
[[nodiscard]] std::optional<RankRequest> read_rank_request(const std::string& root);
[[nodiscard]] Result<> remove_rank_request(const std::string& root);

}  // namespace dynamod::adapter
