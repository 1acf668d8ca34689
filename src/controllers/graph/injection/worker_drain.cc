// The grace period includes the time in a preStop hook, so it grows with the hook.
#include "controllers/graph/injection/worker_drain.h"

#include <cstdint>
#include <string>
#include <utility>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "controllers/graph/names.h"
#include "kinds/settings/keys.h"
#include "protocol/engines/engine_traits.h"
#include "protocol/engines/words.h"
#include "protocol/placement/capabilities.h"

namespace dynamod::controllers::graph {

namespace {

void add_pre_stop(json::object& container, json::object handler) {
  make_object(container, "lifecycle").emplace("preStop", std::move(handler));
}

void allow_for_hook(json::object& pod_spec, std::int64_t seconds) {
  pod_spec.emplace("terminationGracePeriodSeconds", kShutdownSeconds + seconds);
}

}  // namespace

void add_drain_hook(json::object& container) {
  // By number, because a port's name is known only in the container that declares it.
  const json::object request{{"path", placement::kDrainPath},
                             {"port", std::int64_t{engines::kSystemPort}},
                             {"scheme", "HTTP"}};
  add_pre_stop(container, {{"httpGet", request}});
}

void wait_for_agent_drain(json::object& pod_spec, json::object& container) {
  add_drain_hook(container);
  allow_for_hook(pod_spec, kAgentDrainSeconds);
}

Result<> wait_for_drain_seconds(json::object& pod_spec, json::object& container,
                                const kube::Labels& annotations) {
  CHECK_OK(kinds::check_setting(annotations, kDrainSeconds));
  const auto seconds = kinds::setting_count(annotations, kDrainSeconds);
  if (!seconds || *seconds == 0) return {};
  // The handler `sleep` would need Kubernetes 1.30, and the engines' images have the program.
  const json::object command{{"command", json::array{"sleep", std::to_string(*seconds)}}};
  add_pre_stop(container, {{"exec", command}});
  allow_for_hook(pod_spec, *seconds);
  return {};
}

}  // namespace dynamod::controllers::graph
