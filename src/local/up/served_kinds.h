// What an API server inside this program knows of our kinds: how their objects are judged and
// converted without a webhook.
#pragma once

#include <vector>

#include "base/document/json.h"
#include "kinds/model/source_policy.h"
#include "local/apiserver/core.h"
#include "local/up/rendered_admission.h"

namespace dynamod::cli {

// Of our kinds.
[[nodiscard]] apiserver::Admissions served_admissions(const ServesKind& serves);
// They refuse nothing, and warn of what this API server keeps and does not act on.
[[nodiscard]] apiserver::Admissions server_warnings();
// Both.
[[nodiscard]] apiserver::Admissions server_admissions(const ServesKind& serves = {});
// And with warnings for what one machine does otherwise than a cluster, and with `policy`, which
// outlives them.
[[nodiscard]] apiserver::Admissions machine_admissions(const kinds::CurrentSourcePolicy& policy,
                                                       const ServesKind& serves);
[[nodiscard]] apiserver::Completions served_completions();
[[nodiscard]] apiserver::Conversions served_conversions();
// Their CustomResourceDefinitions, in both versions of graphs.
[[nodiscard]] std::vector<json::value> served_definitions();

}  // namespace dynamod::cli
