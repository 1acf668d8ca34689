// The URLs that clients call, as the JSON of ui/web/api.ts.
#pragma once

#include <cstddef>
#include <vector>

#include "base/document/json.h"
#include "kube/client/kube_client.h"
#include "ui/view/view.h"

namespace dynamod::dashboard {

// Each may be in a namespace of its own, whose pods and Services must then be listed.
inline constexpr std::size_t kClientUrlsMax = 20;

// Returns a ClientUrl for each of the first base models that have workers. One that cannot be
// called, or whose pods cannot be read, has the cause in place of a URL. `client` outlives the
// call.
[[nodiscard]] Async<json::array> read_client_urls(client::KubeClient& client,
                                                  std::vector<view::Base> bases);

}  // namespace dynamod::dashboard
