#include "agent/copies/engine_names.h"

#include "base/text/url.h"
#include "protocol/placement/version.h"

namespace dynamod::agent {

std::string engine_name_of(Naming naming, std::string_view name, std::string_view digest) {
  return naming == Naming::kUnchanged ? std::string(name) : placement::versioned_name(name, digest);
}

std::optional<std::string> parse_versioned_name(std::string_view engine_name,
                                                std::string_view digest) {
  const std::size_t mark = engine_name.find('@');
  if (mark == std::string_view::npos || digest.empty()) return std::nullopt;
  const Result<std::string> name = percent_decode(engine_name.substr(0, mark));
  // A name is versioned only if encoding its parts produces it again.
  if (!name || engine_name_of(Naming::kVersioned, *name, digest) != engine_name) {
    return std::nullopt;
  }
  return *name;
}

std::optional<std::string> client_name_in(std::string_view engine_name) {
  const std::string_view digits = engine_name.substr(engine_name.rfind('@') + 1);
  if (digits.size() != placement::kNameDigestDigits ||
      digits.find_first_not_of("0123456789abcdef") != std::string_view::npos)
    return std::nullopt;
  return parse_versioned_name(engine_name, digits);
}

}  // namespace dynamod::agent
