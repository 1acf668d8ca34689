// rank-request-1 and vocabulary-request-1 each have {"name":"acme/support","rank":64}.
#include "adapter/cache/room_request.h"

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "adapter/cache/disk.h"
#include "base/document/json.h"
#include "base/document/json_fields.h"
#include "base/result.h"

namespace dynamod::adapter {

namespace {

constexpr std::size_t kRoomRequestBytesMax = std::size_t{64} << 10;  // No name is that long.

std::string room_request_path(const std::string& root, const RoomRequest& request) {
  return root + (request.needs_vocabulary ? "/vocabulary-request-1" : "/rank-request-1");
}

}  // namespace

Result<> write_room_request(const std::string& root, const RoomRequest& request) {
  const json::object fields{{"name", request.name}, {"rank", request.rank}};
  return write_small(room_request_path(root, request), encode_json(fields));
}

std::vector<RoomRequest> read_room_requests(const std::string& root) {
  std::vector<RoomRequest> requests;
  for (const bool needs_vocabulary : {false, true}) {
    RoomRequest request{.needs_vocabulary = needs_vocabulary};
    const auto text = read_small(room_request_path(root, request), kRoomRequestBytesMax);
    if (!text) continue;
    const Result<json::value> document = decode_json(*text);
    if (!document || !document->is_object()) continue;
    const std::int64_t rank = integer_in(document->get_object(), "rank", -1);
    if (!std::in_range<unsigned>(rank)) continue;
    request.name = text_in(document->get_object(), "name");
    request.rank = static_cast<unsigned>(rank);
    requests.push_back(std::move(request));
  }
  return requests;
}

Result<> remove_room_request(const std::string& root, const RoomRequest& request) {
  return remove_tree(room_request_path(root, request));
}

}  // namespace dynamod::adapter
