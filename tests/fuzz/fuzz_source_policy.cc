// Any bytes as "PREFIX\nURI", as a range of addresses, and as a policy file. A covered URI has no
// dot segment, and every policy that parses yields terms that an agent accepts and that allow the
// same source.
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "adapter/sources/source_guard.h"
#include "base/text/url.h"
#include "kinds/model/source_policy_yaml.h"
#include "protocol/lora/source_prefix.h"

namespace dynamod {
namespace {

void check_prefix(std::string_view prefix, std::string_view uri) {
  DYN_ASSERT(lora::check_source_prefix(prefix).has_value() ==
             lora::is_under_prefix(prefix, prefix));
  if (!lora::is_under_prefix(uri, prefix)) return;
  const auto parsed = lora::parse_source_uri(uri);
  if (!parsed) return;
  const std::string path = "/" + percent_decode(parsed->path).value_or(parsed->path) + "/";
  DYN_ASSERT(!path.contains("/../"));
}

void check_terms(const kinds::SourcePolicy& policy, const std::string& ns) {
  const auto own = policy.namespaces.find(ns);
  const auto& allow = own == policy.namespaces.end() ? policy.cluster.allow : own->second.allow;
  const kinds::ModelSource source{allow && !allow->empty() ? allow->front() + "x" : "s3://b/x"};
  const auto terms = kinds::source_terms(policy, ns, source);
  if (!terms) return;
  DYN_ASSERT(lora::parse_source_terms(lora::encode_source_terms(*terms)) == *terms);
  DYN_ASSERT(adapter::SourceGuard({}, *terms).check(source.uri));
}

}  // namespace
}  // namespace dynamod

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace dynamod;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  check_prefix(text.substr(0, text.find('\n')), text.substr(text.find('\n') + 1));
  if (const auto range = adapter::parse_address_range(text)) {
    const std::string_view address = text.substr(0, text.find('/'));
    DYN_ASSERT(adapter::is_permitted_address(address, std::span(&*range, 1)));
  }
  if (const auto policy = kinds::parse_source_policy(text)) {
    check_terms(*policy, "other");
    for (const auto& [ns, rules] : policy->namespaces) check_terms(*policy, ns);
  }
  return 0;
}
