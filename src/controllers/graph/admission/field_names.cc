// Follows each path through the object while copying it.
#include "controllers/graph/admission/field_names.h"

#include <algorithm>
#include <charconv>

#include "base/document/json_fields.h"
#include "base/text/ascii.h"
#include "controllers/graph/render/pod_parts.h"

namespace dynamod::controllers::graph {

namespace {

constexpr std::string_view kPathStart = "spec.";
constexpr std::size_t kNameMax = 63;

// Other names are themselves the problem, and the message quotes them.
bool is_plain(std::string_view name) {
  const auto is_allowed = [](char c) { return is_alphanumeric(c) || c == '-' || c == '_'; };
  return !name.empty() && name.size() <= kNameMax && std::ranges::all_of(name, is_allowed);
}

// Moves "[3]" from `rest` to `out`. Returns null if `list` has no such element.
const json::value* copy_index(std::string_view& rest, const json::array& list, std::string& out) {
  std::size_t index = 0;
  const char* const last = rest.data() + rest.size();
  const auto [end, error] = std::from_chars(rest.data() + 1, last, index);
  if (error != std::errc() || end == last || *end != ']' || index >= list.size()) return nullptr;
  const std::string_view written(rest.data() + 1, end);
  const std::string_view name = text_in(fields_of(list[index]), "name");
  out.append("[").append(is_plain(name) ? name : written).append("]");
  rest.remove_prefix(written.size() + 2);
  return &list[index];
}

// Moves a field name from `rest` to `out`. Returns null if `object` has no such field.
const json::value* copy_field(std::string_view& rest, const json::object& object,
                              std::string& out) {
  const std::string_view name(rest.begin(), std::ranges::find_if_not(rest, is_alphanumeric));
  out += name;
  rest.remove_prefix(name.size());
  return object.if_contains(name);
}

}  // namespace

std::string name_list_elements(std::string_view message, const json::object& object) {
  std::string out;
  for (auto start = message.find(kPathStart); start != std::string_view::npos;
       start = message.find(kPathStart)) {
    out += message.substr(0, start);
    message.remove_prefix(start);
    const json::value* at = copy_field(message, object, out);
    while (at != nullptr) {
      if (at->is_array() && message.starts_with('[')) {
        at = copy_index(message, at->get_array(), out);
      } else if (at->is_object() && message.starts_with('.')) {
        out += '.';
        message.remove_prefix(1);
        at = copy_field(message, at->get_object(), out);
      } else {
        break;
      }
    }
  }
  return out.append(message);
}

}  // namespace dynamod::controllers::graph
