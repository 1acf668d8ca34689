// One pass over the path; values are not expanded again.
#include "adapter/sources/expand_path.h"

#include <algorithm>

#include "base/text/ascii.h"

namespace dynamod::adapter {

std::string expand_path(std::string_view path, const Env& env) {
  std::string expanded;
  if (path == "~" || path.starts_with("~/")) {
    expanded = env.get("HOME");
    path.remove_prefix(1);
  }
  for (auto dollar = path.find('$'); dollar != std::string_view::npos; dollar = path.find('$')) {
    expanded += path.substr(0, dollar);
    path.remove_prefix(dollar);
    const bool has_braces = path.starts_with("${");
    const std::string_view rest = path.substr(has_braces ? 2 : 1);
    const std::string name(rest.begin(), std::ranges::find_if_not(rest, [](char c) {
                             return is_alphanumeric(c) || c == '_';
                           }));
    const auto value = env.find(name);
    if (value && (!has_braces || rest.substr(name.size()).starts_with('}'))) {
      expanded += *value;
      path = rest.substr(name.size() + (has_braces ? 1 : 0));
    } else {
      expanded += '$';
      path.remove_prefix(1);
    }
  }
  return expanded.append(path);
}

}  // namespace dynamod::adapter
