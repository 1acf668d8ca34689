#include "protocol/placement/version.h"

#include <fmt/format.h>

#include "base/text/url.h"

namespace dynamod::placement {

bool Version::is_served_by(const Version& held) const {
  return uid == held.uid && source == held.source &&
         (revision.empty() || revision == held.revision) &&
         (digest.empty() || digest == held.digest);
}

std::string versioned_name(std::string_view name, std::string_view digest) {
  if (digest.empty()) return std::string(name);
  return fmt::format("{}@{}", percent_encode(name, "/"),
                     digest.substr(digest.find(':') + 1, kNameDigestDigits));
}

}  // namespace dynamod::placement
