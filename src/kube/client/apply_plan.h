// What applying a manifest sends to an API server, and what a user is shown of a refusal. Pure.
//
// The annotation that kubectl writes is the only record of the fields that a manifest owns, so the
// two programs can take turns on one object.
#pragma once

#include <string>
#include <string_view>

#include "base/document/json.h"
#include "base/result.h"

namespace dynamod::client {

// The field manager of `kubectl apply`, whose fields Flux and `--server-side` know how to take
// over.
inline constexpr std::string_view kUserApplyManager = "kubectl-client-side-apply";

// Refuses a number, a boolean or a collection where the manifest needs a string, as far as its
// schema is known here. Error kInvalid names the field, and never has its value.
[[nodiscard]] Result<> check_manifest_strings(const json::object& manifest);

// Returns the manifest with a copy of itself in kubectl's annotation.
[[nodiscard]] json::object with_last_applied(json::object manifest);

// Adds the annotations of `live` that a user has applied and `manifest` lacks.
void adopt_applied_annotations(json::object& manifest, const json::object& live);

// Returns the JSON merge patch that applies `manifest`, a result of with_last_applied(). It is
// empty if nothing changes. A patch that repeats others' elements of a list requires the
// resourceVersion of `live`.
[[nodiscard]] json::object apply_patch_for(const json::object& manifest, const json::object& live);

// An API server quotes the whole patched object, even a Secret, before it says what is wrong with
// it. This returns its message without that quotation.
[[nodiscard]] std::string without_patched_object(const std::string& message);

}  // namespace dynamod::client
