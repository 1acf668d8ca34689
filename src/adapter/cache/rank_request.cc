// {"name":"acme/support","rank":64}
#include "adapter/cache/rank_request.h"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "adapter/cache/disk.h"
#include "base/document/json.h"
#include "base/document/json_fields.h"
#include "base/result.h"

namespace dynamod::adapter {

namespace {

constexpr std::size_t kRankRequestBytesMax = std::size_t{64} << 10;  // No name is that long.

std::string rank_request_path(const std::string& root) {
  return root + "/rank-request-1";
}

}  // namespace

Result<> write_rank_request(const std::string& root, const RankRequest& request) {
  const json::object fields{{"name", request.name}, {"rank", request.rank}};
  return write_small(rank_request_path(root), encode_json(fields));
}

std::optional<RankRequest> read_rank_request(const std::string& root) {
  const Result<std::string> text = read_small(rank_request_path(root), kRankRequestBytesMax);
  if (!text) return std::nullopt;
  const Result<json::value> document = decode_json(*text);
  if (!document || !document->is_object()) return std::nullopt;
  const json::object& fields = document->get_object();
  const std::int64_t rank = integer_in(fields, "rank", 0);
  if (rank == 0 || !std::in_range<unsigned>(rank)) return std::nullopt;
  return RankRequest{std::string(text_in(fields, "name")), static_cast<unsigned>(rank)};
}

Result<> remove_rank_request(const std::string& root) {
  return remove_tree(rank_request_path(root));
}

}  // namespace dynamod::adapter
