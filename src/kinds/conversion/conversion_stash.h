// What one version of an object says and the other cannot, and how it comes back. A stash is a JSON
// merge patch of what the conversion alone would give; lists of containers in it are merged by
// name.
#pragma once

#include <functional>

#include "base/document/json.h"

namespace dynamod::kinds {

// The stash that makes `to` of `from`; empty when they are equal.
[[nodiscard]] json::object stash_difference(const json::object& from, const json::object& to);

// Whether the candidate says the same as the live object, as far as the live object's version can.
using Accept = std::function<bool(const json::object& candidate)>;

// `object` changed by `stash`: by all of it when the result is accepted, else by each part of it
// that is, so that what was edited since the stash was made stays as it is now.
void restore_stash(json::object& object, const json::object& stash, const Accept& accept);

// The element of `list` with that name; null when there is none.
[[nodiscard]] json::object* find_named(json::array& list, std::string_view name);

}  // namespace dynamod::kinds
