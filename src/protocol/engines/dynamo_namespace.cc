// tests/engine_rules/dynamo compares these rules with the real frontends.
#include "protocol/engines/dynamo_namespace.h"

#include <fmt/format.h>

#include "protocol/engines/dynamo_runtime.h"

namespace dynamod::engines {
namespace {

bool is_hash_suffix(std::string_view suffix) {
  constexpr std::size_t kDigits = 8;
  return suffix.size() == kDigits &&
         suffix.find_first_not_of("0123456789abcdef") == std::string_view::npos;
}

}  // namespace

bool is_minted_suffix(std::string_view suffix) {
  return is_hash_suffix(suffix) &&
         (suffix.starts_with(kEveryEditMark) || suffix.starts_with(kIncompatibleEditMark));
}

std::string suffixed_namespace(std::string_view name_space, std::string_view suffix) {
  return fmt::format("{}{}{}", name_space, suffix.empty() ? "" : "-", suffix);
}

std::string_view unsuffixed_namespace(std::string_view name_space) {
  const std::size_t dash = name_space.rfind('-');
  const std::string_view suffix = name_space.substr(dash + 1);
  return is_hash_suffix(suffix) || suffix == "legacy" ? name_space.substr(0, dash) : name_space;
}

bool frontend_sees(const json::object& frontend, std::string_view name_space) {
  const Variables variables(frontend);
  const auto value_of = [&](std::string_view name) {
    const Word* word = variables.find(name);
    return word == nullptr ? std::string() : word->text;
  };
  const std::string prefix = value_of("DYN_NAMESPACE_PREFIX");
  if (prefix.empty()) return value_of("DYN_NAMESPACE") == name_space;
  if (value_of("DYN_NAMESPACE_PREFIX_STRICT") != "true" ||
      !dynamo_has(frontend, Behavior::kLimitsPrefix))
    return name_space.starts_with(prefix);
  return name_space == prefix || unsuffixed_namespace(name_space) == prefix;
}

}  // namespace dynamod::engines
