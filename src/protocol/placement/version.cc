// Which copies may answer for a version.
#include "protocol/placement/version.h"

namespace dynamod::placement {

bool Version::is_served_by(const Version& held) const {
  return uid == held.uid && source == held.source &&
         (revision.empty() || revision == held.revision) &&
         (digest.empty() || digest == held.digest);
}

}  // namespace dynamod::placement
