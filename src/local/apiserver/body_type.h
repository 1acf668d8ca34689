// Whether a body is of the kind that its path is for, in the words of Kubernetes' decoders.
#pragma once

#include <string>
#include <string_view>

#include "local/apiserver/api_request.h"

namespace dynamod::apiserver {

// Sets apiVersion and kind, which typed clients leave out. 400 for a body of another kind or
// version.
[[nodiscard]] Outcome<> check_body_type(const ApiRequest& request, json::object& object);
// The same for the outcome of a patch: the error is the decoder's, for unreadable_patch.
[[nodiscard]] Result<> check_patched_type(const ApiRequest& request, json::object& object);

// Where Kubernetes keeps its internal types of a group, which some messages name: "apps", "core".
[[nodiscard]] std::string_view go_package(std::string_view api_version);

}  // namespace dynamod::apiserver
