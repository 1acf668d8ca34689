// A pattern's literal parts are found from left to right, so a match needs no backtracking.
#include "gateway/tenants/model_access.h"

#include <algorithm>

namespace dynamod::gateway {

namespace {

// Removes and returns the text before `separator`, or all of it.
std::string_view take_until(std::string_view& text, char separator) {
  const std::string_view part = text.substr(0, text.find(separator));
  text.remove_prefix(std::min(part.size() + 1, text.size()));
  return part;
}

// `pattern` has a star.
bool matches_pattern(std::string_view pattern, std::string_view name) {
  const std::string_view start = take_until(pattern, '*');
  if (!name.starts_with(start)) return false;
  name.remove_prefix(start.size());
  while (pattern.contains('*')) {
    const std::string_view part = take_until(pattern, '*');
    const std::size_t at = name.find(part);
    if (at == std::string_view::npos) return false;
    name.remove_prefix(at + part.size());
  }
  return name.ends_with(pattern);
}

}  // namespace

void ModelAccess::add(std::string_view text) {
  if (text.contains('*')) {
    patterns.emplace_back(text);
  } else {
    names.emplace(text);
  }
}

bool ModelAccess::allows_base(std::string_view name) const {
  return names.contains(name) || std::ranges::any_of(patterns, [name](const std::string& pattern) {
           return matches_pattern(pattern, name);
         });
}

bool ModelAccess::allows_adapter(std::string_view name, std::string_view labels) const {
  return allows_reach(name, labels, name.size());
}

bool ModelAccess::allows_reach(std::string_view name, std::string_view labels,
                               std::size_t reach) const {
  const auto covers_start = [start = name.substr(0, reach)](const std::string& pattern) {
    return pattern.ends_with('*') && matches_pattern(pattern, start);
  };
  if (reach < name.size() ? std::ranges::any_of(patterns, covers_start) : allows_base(name))
    return true;
  if (!selector) return false;
  kube::Labels parsed;
  while (!labels.empty()) {
    const std::string_view key = take_until(labels, '=');
    parsed.emplace(key, take_until(labels, ','));
  }
  return selector->matches(parsed);
}

std::string labels_text(const kube::Labels& labels) {
  std::string text;
  for (const auto& [key, value] : labels) text.append(key).append("=").append(value).append(",");
  return text;
}

}  // namespace dynamod::gateway
