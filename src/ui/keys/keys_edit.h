// Adds and revokes keys in the text of a keys file. Each result has been parsed as a gateway would,
// and means exactly what was intended. No error or note has a key. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "ui/keys/new_key.h"

namespace dynamod::keys {

struct EditedKeys {
  std::string text = {};
  std::string summary = {};  // a sentence that says what was done
  std::vector<std::string> warnings = {};
};

// Adds the tenant, or a further key for it. A file with one key on each line becomes YAML.
// Error kInvalid: the file is invalid; a new tenant names no models although another is
// restricted; a given setting differs from the existing tenant's; or the
// layout cannot be edited, and then the message has the lines to add.
[[nodiscard]] Result<EditedKeys> add_key(std::string_view text, const NewKey& key);

// One of the two is set.
struct Revocation {
  std::string key_id = {};  // It comes from parse_key_id().
  std::string tenant = {};  // all its keys
};

// Accepts the ID that `key list` or a metric shows, or more digits of the digest.
[[nodiscard]] Result<std::string> parse_key_id(std::string_view text);

// A tenant's entry stays without keys, so that a later key has the same restrictions.
// Errors: kNotFound if no key matches; kInvalid as above, or if an ID matches several keys.
[[nodiscard]] Result<EditedKeys> revoke_keys(std::string_view text, const Revocation& revocation);

}  // namespace dynamod::keys
