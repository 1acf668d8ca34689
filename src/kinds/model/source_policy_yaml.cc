// One function for each key. The limits are those of a source's terms, so that every policy that
// parses yields terms that agents accept.
#include "kinds/model/source_policy_yaml.h"

#include <algorithm>
#include <utility>

#include <boost/algorithm/string/replace.hpp>
#include <fmt/format.h>

#include "base/document/yaml.h"
#include "base/text/ascii.h"
#include "base/text/host_names.h"
#include "kube/validation.h"
#include "protocol/lora/source_prefix.h"
#include "protocol/lora/trust_bundle.h"

namespace dynamod::kinds {

namespace {

constexpr std::size_t kNamespaceBytesMax = 63;
// Aliases can repeat a list for each namespace; this keeps the work near the file's size.
constexpr std::size_t kPolicyNodesMax = 100'000;

std::unexpected<Error> invalid_key(std::string_view path, std::string_view problem) {
  return fail(Error::Kind::kInvalid, fmt::format("{} {}", path, problem));
}

Result<std::vector<std::string>> read_prefixes(const json::value& value, const std::string& path) {
  if (!value.is_array()) return invalid_key(path, "must be a list of prefixes; [] allows nothing");
  const std::string longest_namespace(kNamespaceBytesMax, 'n');
  std::vector<std::string> prefixes;
  for (const json::value& item : value.get_array()) {
    const std::string item_path = fmt::format("{}[{}]", path, prefixes.size());
    if (!item.is_string()) return invalid_key(item_path, "must be a string");
    const std::string& prefix = prefixes.emplace_back(item.get_string());
    const auto checked = lora::check_source_prefix(
        boost::replace_all_copy(prefix, kNamespacePlaceholder, longest_namespace));
    if (!checked) return invalid_key(item_path, checked.error().message);
  }
  return prefixes;
}

Result<std::string> read_signers(const json::value& value, const std::string& path) {
  if (!value.is_string()) return invalid_key(path, "must be a string of PEM keys or certificates");
  const auto bundle = lora::parse_trust_bundle(value.get_string());
  if (!bundle) return invalid_key(path, bundle.error().message);
  return std::string(value.get_string());
}

// `parent` is "" for the cluster's rules, else it ends with a dot.
Result<SourceRules> read_rules(const json::object& object, const std::string& parent) {
  SourceRules rules;
  for (const auto& [key, value] : object) {
    const std::string path = parent + std::string(key);
    if (key == "allow") {
      TRY(rules.allow, read_prefixes(value, path));
    } else if (key == "signers") {
      TRY(rules.signers, read_signers(value, path));
    } else if (key == "requireSignature") {
      if (!value.is_bool()) return invalid_key(path, "must be true or false");
      rules.require_signature = value.get_bool();
    } else if (key != "namespaces" || !parent.empty()) {
      return invalid_key(kube::quote(path),
                         "is an unknown key: use allow, requireSignature, signers, and at the top "
                         "level namespaces");
    }
  }
  return rules;
}

Result<> check_limits(const SourceRules& rules, const SourceRules& shared,
                      const std::string& parent) {
  const std::string_view scope = parent.empty() ? "" : ", with the cluster's";
  const auto count = [](const SourceRules& level) { return level.allow ? level.allow->size() : 0; };
  if (count(rules) + count(shared) > lora::kPrefixesMax) {
    return invalid_key(parent + "allow",
                       fmt::format("has more than {} prefixes{}: use shorter ones, or {}",
                                   lora::kPrefixesMax, scope, kNamespacePlaceholder));
  }
  if (rules.signers.empty()) return {};
  const std::string signers = rules.signers + "\n" + shared.signers;
  if (signers.size() > lora::kTrustBytesMax || !lora::parse_trust_bundle(signers)) {
    return invalid_key(parent + "signers",
                       fmt::format("has more than {} bytes or {} keys{}: use a CA's certificate",
                                   lora::kTrustBytesMax, lora::kTrustBlocksMax, scope));
  }
  return {};
}

Result<> read_namespaces(const json::value& value, SourcePolicy& policy) {
  if (!value.is_object()) return invalid_key("namespaces", "must map namespaces to their rules");
  for (const auto& [name, rules] : value.get_object()) {
    if (!is_dns_label(name)) {
      return invalid_key("namespaces",
                         "has a key that is no namespace's name: " + kube::quote(name));
    }
    const std::string path = "namespaces." + std::string(name);
    if (!rules.is_object()) return invalid_key(path, "must be a map, such as {allow: []}");
    TRY(SourceRules read, read_rules(rules.get_object(), path + "."));
    CHECK_OK(check_limits(read, policy.cluster, path + "."));
    policy.namespaces.emplace(std::string(name), std::move(read));
  }
  return {};
}

}  // namespace

Result<SourcePolicy> parse_source_policy(std::string_view yaml) {
  const auto documents = decode_yaml_stream(
      yaml, {.size_bytes_max = kSourcePolicyBytesMax, .nodes_max = kPolicyNodesMax});
  if (!documents) return fail(Error::Kind::kInvalid, documents.error().message);
  if (documents->size() != 1 || !documents->front().is_object()) {
    return invalid_key("the policy", "must be one YAML map; {} restricts nothing");
  }
  const json::object& object = documents->front().get_object();
  SourcePolicy policy;
  TRY(policy.cluster, read_rules(object, ""));
  CHECK_OK(check_limits(policy.cluster, {}, ""));
  if (const json::value* namespaces = object.if_contains("namespaces")) {
    CHECK_OK(read_namespaces(*namespaces, policy));
  }
  return policy;
}

}  // namespace dynamod::kinds
