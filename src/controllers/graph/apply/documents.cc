// Fingerprints and partial equality.
#include "controllers/graph/apply/documents.h"

#include <algorithm>

#include "base/document/json_order.h"
#include "base/text/hash.h"

namespace dynamod::controllers::graph {

namespace {

constexpr std::size_t kFingerprintDigits = 16;

// What omitempty leaves out.
bool is_nothing(const json::value& value) {
  switch (value.kind()) {
    case json::kind::null:
      return true;
    case json::kind::bool_:
      return !value.get_bool();
    case json::kind::int64:
      return value.get_int64() == 0;
    case json::kind::string:
      return value.get_string().empty();
    case json::kind::array:
      return value.get_array().empty();
    case json::kind::object:
      return std::ranges::all_of(value.get_object(),
                                 [](const auto& member) { return is_nothing(member.value()); });
    default:
      return false;
  }
}

bool covers_all(const json::object& live, const json::object& wanted) {
  return std::ranges::all_of(wanted, [&](const auto& member) {
    const json::value* found = live.if_contains(member.key());
    if (found == nullptr) return is_nothing(member.value());
    // One more label in a selector selects something else.
    return member.key() == "selector" ? equal_json(*found, member.value())
                                      : covers(*found, member.value());
  });
}

}  // namespace

std::string fingerprint(const json::value& value) {
  return sha256_hex(encode_json(in_key_order(value))).substr(0, kFingerprintDigits);
}

bool covers(const json::value& live, const json::value& wanted) {
  if (live.is_object() && wanted.is_object())
    return covers_all(live.get_object(), wanted.get_object());
  if (live.is_array() && wanted.is_array())
    return std::ranges::equal(live.get_array(), wanted.get_array(), covers);
  return equal_json(live, wanted);
}

}  // namespace dynamod::controllers::graph
