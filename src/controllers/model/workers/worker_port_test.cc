// Pods as people write them, and the port that the operator calls.
#include "kinds/worker/worker_port.h"

#include <gtest/gtest.h>

#include "base/document/yaml.h"
#include "controllers/model/workers/members.h"
#include "kube/decode.h"

namespace dynamod::controllers::model {
namespace {

// MOVED stands for an environment with DYN_SYSTEM_PORT=8081.
kube::Pod pod_with_spec(std::string spec) {
  constexpr std::string_view kMark = "MOVED";
  for (auto at = spec.find(kMark); at != std::string::npos; at = spec.find(kMark))
    spec.replace(at, kMark.size(), "env: [{name: DYN_SYSTEM_PORT, value: '8081'}]");
  return {.spec = kube::from_json<kube::PodSpec>(decode_yaml("{" + spec + "}").value()).value()};
}

struct PortCase {
  const char* spec;
  std::uint16_t port;
};

constexpr PortCase kPortCases[] = {
    {"containers: [{name: main}]", 9090},
    {"containers: [{name: main, MOVED}]", 8081},
    {"containers: [{name: proxy}, {name: vllm, MOVED}]", 8081},
    {"containers: [{name: a, env: [{name: DYN_SYSTEM_PORT, value: '1'}]}, {name: main, MOVED}]",
     8081},
    {"containers: [{name: main}, {name: f, args: [-m, dynamo.frontend], MOVED}]", 9090},
    {"containers: [{name: main, MOVED}, {name: metrics, ports: [{containerPort: 9090}]}]", 8081},
    {"containers: [{name: main}], initContainers: [{name: setup, MOVED}]", 9090},
    {"containers: [{name: main}], initContainers: [{name: runtime, restartPolicy: Always, MOVED}]",
     8081},
    // Values.
    {"containers: [{name: main, env: [{name: DYN_SYSTEM_PORT, value: '1'}, "
     "{name: DYN_SYSTEM_PORT, value: '2'}]}]",
     2},
    {"containers: [{name: main, env: [{name: P, value: '7'}, "
     "{name: DYN_SYSTEM_PORT, value: '$(P)'}]}]",
     7},
    {"containers: [{name: main, env: [{name: DYN_SYSTEM_PORT, valueFrom: {}}], "
     "ports: [{name: system, containerPort: 7}]}]",
     7},
    {"containers: [{name: main, env: [{name: DYN_SYSTEM_PORT, value: '-1'}]}]", 9090},
    {"containers: [{name: main, env: [{name: DYN_SYSTEM_PORT, value: '70000'}]}]", 9090},
    // Agents.
    {"containers: [{name: main, MOVED}, {name: dynamod-agent}]", 9090},
    {"containers: [{name: main, MOVED}, {name: a, args: [agent, --engine=dynamo]}]", 9090},
    {"containers: [{name: main, MOVED}, {name: a, command: [/bin/dynamod, agent]}]", 9090},
    {"containers: [{name: main, MOVED}, {name: a, command: [sh, -c, exec dynamod agent]}]", 9090},
    {"containers: [{name: main, MOVED}, {name: a, ports: [{name: system, containerPort: 9090}]}]",
     9090},
    {"containers: [{name: main, MOVED}], "
     "initContainers: [{name: a, restartPolicy: Always, args: [agent]}]",
     9090},
    {"containers: [{name: main, MOVED}, {name: a, command: [vault], args: [agent]}]", 8081},
    {"containers: [{name: main, command: [dynamod], args: [agent], MOVED}]", 8081},
    {"containers: [{name: main, args: [agent, --port=9090], MOVED}]", 9090},
};

TEST(WorkerPort, FollowsTheVariableUnlessAnAgentStandsInFront) {
  for (const auto& [spec, port] : kPortCases)
    EXPECT_EQ(worker_port_of(pod_with_spec(spec), std::nullopt), port) << spec;
}

TEST(WorkerPort, IsTheFlagIfThatWasGiven) {
  kube::Pod pod = pod_with_spec("containers: [{name: main, MOVED}]");
  pod.status.pod_ip = "10.0.0.1";
  EXPECT_EQ(identify(pod, std::nullopt).address.origin(), "http://10.0.0.1:8081");
  EXPECT_EQ(identify(pod, kWorkerPort).address.origin(), "http://10.0.0.1:9090");
}

}  // namespace
}  // namespace dynamod::controllers::model
