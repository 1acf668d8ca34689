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

constexpr std::int64_t kShutdownSeconds = 60;  // what a worker has without a hook
constexpr std::int64_t kAgentDrainSeconds = 60;

void add_pre_stop(json::object& pod_spec, json::object& container, json::object handler,
                  std::int64_t seconds) {
  make_object(container, "lifecycle").emplace("preStop", std::move(handler));
  pod_spec.emplace("terminationGracePeriodSeconds", kShutdownSeconds + seconds);
}

}  // namespace

void wait_for_agent_drain(json::object& pod_spec, json::object& container) {
  // By number, because a port's name is known only in the container that declares it.
  const json::object request{{"path", placement::kDrainPath},
                             {"port", std::int64_t{engines::kSystemPort}},
                             {"scheme", "HTTP"}};
  add_pre_stop(pod_spec, container, {{"httpGet", request}}, kAgentDrainSeconds);
}

Result<> wait_for_drain_seconds(json::object& pod_spec, json::object& container,
                                const kube::Labels& annotations) {
  CHECK_OK(kinds::check_setting(annotations, kDrainSeconds));
  const auto seconds = kinds::setting_count(annotations, kDrainSeconds);
  if (!seconds || *seconds == 0) return {};
  // The handler `sleep` would need Kubernetes 1.30, and the engines' images have the program.
  const json::object command{{"command", json::array{"sleep", std::to_string(*seconds)}}};
  add_pre_stop(pod_spec, container, {{"exec", command}}, *seconds);
  return {};
}

}  // namespace dynamod::controllers::graph
