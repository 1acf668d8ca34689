#include "kinds/settings/keys.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/text/ascii.h"
#include "base/text/duration.h"
#include "base/text/number.h"
#include "kube/selector.h"
#include "kube/validation.h"

namespace dynamod::kinds {
namespace {

const SettingKey& declared_key(std::string_view key) {
  const SettingKey* known = find_setting_key(key);
  DYN_ASSERT(known != nullptr);
  return *known;
}

// A count may be written as in Python, such as "+2" or "1_000".
std::optional<std::uint32_t> read_count(std::string_view value) {
  std::string digits(trimmed(value));
  std::erase(digits, '_');
  return parse_number<std::uint32_t>(digits.substr(digits.starts_with('+') ? 1 : 0));
}

}  // namespace

bool SettingKey::accepts(std::string_view value) const {
  if (type == Type::kSwitch) return value == "true" || value == "false";
  if (type == Type::kInject) return value == "inject" || value == "false";
  if (type == Type::kDuration) return parse_duration(std::string(value)).has_value();
  if (type != Type::kCount) return true;
  const auto count = read_count(value);
  return count && std::cmp_less_equal(*count, maximum);
}

std::string SettingKey::type_text() const {
  if (type == Type::kSwitch) return R"("true" or "false")";
  if (type == Type::kInject) return R"("inject" or "false")";
  if (type == Type::kDuration) return "a duration such as 90s";
  if (type == Type::kCount)
    return maximum == INT32_MAX ? "a number" : fmt::format("a number from 0 to {}", maximum);
  return type == Type::kJson ? "JSON" : "text";
}

const SettingKey* find_setting_key(std::string_view key) {
  if (!key.starts_with(kKeyPrefix)) return nullptr;
  const std::span<const SettingKey> keys = all_setting_keys();
  const auto found = std::ranges::find(keys, key.substr(kKeyPrefix.size()), &SettingKey::name);
  return found == keys.end() ? nullptr : &*found;
}

bool is_setting_on(const kube::Labels& annotations, std::string_view key) {
  const SettingKey& known = declared_key(key);
  const auto found = annotations.find(key);
  if (found == annotations.end() || !known.accepts(found->second)) return known.fallback == "true";
  return found->second != "false";
}

Result<> check_setting(const kube::Labels& annotations, std::string_view key) {
  const SettingKey& known = declared_key(key);
  const auto found = annotations.find(key);
  if (found == annotations.end() || known.accepts(found->second)) return {};
  return fail(Error::Kind::kInvalid, fmt::format("the annotation {} must be {}, not {}", key,
                                                 known.type_text(), kube::quote(found->second)));
}

std::optional<std::int32_t> setting_count(const kube::Labels& annotations, std::string_view key) {
  const auto found = annotations.find(key);
  if (found == annotations.end() || !declared_key(key).accepts(found->second)) return std::nullopt;
  return read_count(found->second);
}

}  // namespace dynamod::kinds
