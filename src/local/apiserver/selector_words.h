// Why a label selector cannot be read, in the words of Kubernetes' parser; kube/selector.h has
// others, which say where.
#pragma once

#include <string>
#include <string_view>

namespace dynamod::apiserver {

// `text` is one that parse_label_selector refuses, with `fallback`.
[[nodiscard]] std::string selector_problem(std::string_view text, std::string_view fallback);

}  // namespace dynamod::apiserver
