// Any selectors and options of a request: what is accepted means the same when it is written again.
// The first line is a query, or a selector by itself; the rest is the body of a deletion.
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "base/text/url.h"
#include "local/apiserver/options.h"

namespace dynamod {
namespace {

using namespace apiserver;

void check_label_selector(const kube::LabelSelector& selector) {
  const auto again = kube::parse_label_selector(selector.text());
  DYN_ASSERT(again && *again == selector);
  for (const auto& requirement : selector.requirements())
    (void)selector.matches({{requirement.key, "x"}});
}

void check_field_selector(const FieldSelector& selector) {
  StoredObject object{.key = {"ns", "name"}};
  for (const auto& requirement : selector.requirements())
    object.fields.emplace_back(requirement.field, requirement.value);
  DYN_ASSERT(selector.knows(object));
  (void)selector.matches(object);
}

void check_query(const QueryItems& query) {
  (void)parse_write_options(query, "PatchOptions");
  (void)parse_delete_options(nullptr, query);
  const auto options = parse_list_options(query);
  if (!options) return;
  check_label_selector(options->labels);
  check_field_selector(options->fields);
  if (const auto token = decode_continue(options->continues))
    DYN_ASSERT(decode_continue(encode_continue(*token)) == *token);
}

}  // namespace
}  // namespace dynamod

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace dynamod;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  const auto line_end = text.find('\n');
  const std::string_view line = text.substr(0, line_end);
  if (const auto labels = kube::parse_label_selector(line)) check_label_selector(*labels);
  if (const auto fields = apiserver::parse_field_selector(line)) check_field_selector(*fields);
  if (const auto query = decode_query(line)) check_query(*query);
  if (line_end == std::string_view::npos) return 0;
  const auto body = decode_json(text.substr(line_end + 1));
  if (body && body->is_object()) (void)apiserver::parse_delete_options(&body->get_object(), {});
  return 0;
}
