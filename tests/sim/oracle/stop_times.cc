// The graph's user has written no grace period and no flag for the gateway.
#include "sim/oracle/stop_times.h"

#include <algorithm>

#include "base/document/json_fields.h"
#include "base/document/yaml.h"
#include "controllers/graph/gateway/gateway_args.h"
#include "controllers/graph/render/render_fixture.h"
#include "kube/decode.h"

namespace dynamod::sim {

namespace {

constexpr const char* kGraphWithGateway = R"(
apiVersion: nvidia.com/v1beta1
kind: DynamoGraphDeployment
metadata: {name: g, namespace: prod, annotations: {dynamod.dev/gateway: "true"}}
spec:
  components:
  - name: Worker
    type: worker
    modelRef: {name: m}
    podTemplate: {spec: {containers: [{name: main, image: i, command: [vllm, serve, m]}]}}
)";

}  // namespace

StopTimes rendered_stop_times() {
  const auto objects = controllers::graph::all_objects(
      kube::from_json<kinds::DynamoGraphDeployment>(decode_yaml(kGraphWithGateway).value())
          .value());
  const auto worker = std::ranges::find_if(objects, [](const auto& one) {
    return one.key().name.starts_with("g-worker") &&
           !object_at(one.object, "spec.template.spec").empty();
  });
  DYN_ASSERT(worker != objects.end());
  const json::object& pod = object_at(worker->object, "spec.template.spec");
  const json::object& engine = array_in(pod, "containers").front().get_object();
  const controllers::graph::GatewayArgs gateway;
  return {.worker_grace = std::chrono::seconds(integer_in(pod, "terminationGracePeriodSeconds")),
          .worker_hook = std::string(text_at(engine, "lifecycle.preStop.httpGet.path")),
          .gateway_drain_delay = gateway.drain_delay,
          .gateway_drain_limit = gateway.drain_limit};
}

}  // namespace dynamod::sim
