// What Go's encoding/json says of a text that is no JSON: Kubernetes' refusals repeat it.
#pragma once

#include <string>
#include <string_view>

namespace dynamod::kube {

// `invalid character '}' looking for beginning of value`, `unexpected end of JSON input`; "" for
// what Go takes.
[[nodiscard]] std::string go_json_error(std::string_view text);

}  // namespace dynamod::kube
