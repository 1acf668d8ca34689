// Changes to the text of a valid keys file that leave all other bytes alone. They assume a common
// layout, and may produce nonsense for another, so the caller must parse the result. Pure.
#pragma once

#include <cstddef>
#include <set>
#include <string>
#include <string_view>

#include "ui/keys/new_key.h"

namespace dynamod::keys {

// The line endings and a UTF-8 byte order mark stay. UTF-16 becomes UTF-8, and a lone CR, LF.

// The YAML form of a file with one key on each line.
[[nodiscard]] std::string as_yaml(std::string_view bytes, const gateway::KeysFile& file);

// These two need the YAML form. `tenant` is an index of KeysFile::tenants.
[[nodiscard]] std::string with_tenant(std::string_view bytes, const NewKey& key);
[[nodiscard]] std::string with_key(std::string_view bytes, std::size_t tenant,
                                   std::string_view digest);

[[nodiscard]] std::string without_keys(std::string_view bytes, const gateway::KeysFile& file,
                                       const std::set<std::string>& digests);

}  // namespace dynamod::keys
