// Paths are compared as the handlers behind the guard compare them: exactly, without decoding.
#include "agent/auth/access.h"

#include <algorithm>
#include <array>

#include "adapter/copies/peer_api.h"
#include "agent/carrier/carrier.h"
#include "base/text/ascii.h"
#include "base/text/host_names.h"
#include "protocol/inference/routes.h"
#include "protocol/placement/capabilities.h"
#include "protocol/placement/holdings.h"
#include "protocol/placement/replacement.h"
#include "protocol/placement/window_shares.h"
#include "protocol/weights/orders.h"
#include "protocol/weights/pod_contract.h"
#include "protocol/worker/lora_api.h"

namespace dynamod::agent {

namespace {

struct FixedRoute {
  std::string_view method;
  std::string_view path;
  Route route;
};

constexpr auto kFixedRoutes = std::to_array<FixedRoute>({
    {"GET", worker::kHealthPath, Route::kProbe},
    {"GET", "/live", Route::kProbe},
    {"GET", "/metrics", Route::kProbe},
    {"GET", kEngineHealthPath, Route::kProbe},
    {"GET", placement::kEngineMetricsPath, Route::kProbe},
    {"GET", placement::kEngineLivePath, Route::kProbe},
    {"GET", placement::kEngineReadyPath, Route::kProbe},
    {"GET", weights::kReadyPath, Route::kProbe},
    {"POST", weights::kOrdersPath, Route::kControl},
    {"GET", placement::kDrainPath, Route::kDrain},
    {"GET", worker::kLorasPath, Route::kList},
    {"POST", worker::kLorasPath, Route::kControl},
    {"POST", placement::kResolvePath, Route::kControl},
    {"POST", placement::kRevocationsPath, Route::kControl},
    {"GET", placement::kHoldingsPath, Route::kPlacement},
    {"POST", placement::kSharesPath, Route::kPlacement},
    {"POST", placement::kReplacementsPath, Route::kPlacement},
    {"POST", placement::kMovesPath, Route::kPlacement},
    {"POST", placement::kDigestPath, Route::kPlacement},
    {"GET", placement::kEngineSettingsPath, Route::kPlacement},
    {"POST", placement::kEnsurePath, Route::kEnsure},
    {"GET", inference::kModelsPath, Route::kDirectInference},
});

bool has_gateway_header(const http::Headers& headers) {
  return std::ranges::any_of(headers.fields(), [](const auto& field) {
    return lower(field.first).starts_with("x-dynamod-");
  });
}

}  // namespace

Route route_of(const http::Request& request) {
  const std::string_view path = request.path();
  for (const FixedRoute& fixed : kFixedRoutes) {
    if (fixed.path == path && fixed.method == request.method) return fixed.route;
  }
  if (inference::find_route(path) != nullptr) {
    return has_gateway_header(request.headers) ? Route::kPlacement : Route::kDirectInference;
  }
  if (request.method == "GET" && adapter::is_files_path(path)) return Route::kFiles;
  const bool is_unload = request.method == "DELETE" && worker::name_of_unload_target(path);
  return is_unload ? Route::kControl : Route::kOther;
}

Caller caller_without_token(std::string_view peer) {
  return is_loopback_peer(peer) ? Caller::kLoopback : Caller::kAnonymous;
}

bool is_permitted(Route route, Caller caller, DirectInference direct) {
  switch (route) {
    case Route::kProbe:
    case Route::kDrain:
      return true;
    case Route::kList:
      return caller == Caller::kOperator || caller == Caller::kLoopback;
    case Route::kControl:
      return caller == Caller::kOperator;
    case Route::kEnsure:
      return caller == Caller::kOperator || caller == Caller::kGateway;
    case Route::kPlacement:
      return caller == Caller::kGateway;
    case Route::kDirectInference:
      return caller == Caller::kGateway || direct == DirectInference::kOpen;
    case Route::kFiles:
      return caller == Caller::kPeer;
    case Route::kOther:
      break;
  }
  return false;
}

bool is_permitted_without_auth(Route route, Caller caller) {
  return caller == Caller::kLoopback ||
         (route != Route::kControl && route != Route::kEnsure && route != Route::kPlacement);
}

}  // namespace dynamod::agent
