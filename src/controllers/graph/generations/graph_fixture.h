// The manifest of a graph with a frontend and two pods each of prefill and decode.
#pragma once

#include <string>

#include <fmt/format.h>

namespace dynamod::controllers::graph {

struct TwoRoles {
  std::string version = "1.6.1";
  std::string annotations = {};  // These are the members of a YAML map, here and below.
  std::string decode_flags = {};
  std::string decode_annotations = {};
  std::string name = "g";
  int replicas = 2;
  bool takes_adapters = false;
  std::string decode_module = "dynamo.vllm";

  [[nodiscard]] std::string yaml() const {
    return fmt::format(
        R"(
apiVersion: nvidia.com/v1beta1
kind: DynamoGraphDeployment
metadata: {{name: {4}, namespace: default, annotations: {{ {1} }}}}
spec:
  components:
  - name: frontend
    type: frontend
    podTemplate: {{spec: {{containers: [{{name: main, image: "ai-dynamo/x:{0}"}}]}}}}
  - name: prefill
    type: prefill
    {6}
    replicas: {5}
    podTemplate:
      spec: {{containers: [{{name: main, image: "ai-dynamo/x:{0}", command: [python3, -m, dynamo.vllm, --model=a/b, --served-model-name=m]}}]}}
  - name: decode
    type: decode
    {6}
    replicas: {5}
    podTemplate:
      {3}
      spec:
        containers:
        - name: main
          image: "ai-dynamo/x:{0}"
          command: [sh, -c, "python3 -m {7} --model a/b --served-model-name m {2}"]
)",
        version, annotations, decode_flags,
        decode_annotations.empty() ? "" : "metadata: {annotations: {" + decode_annotations + "}}",
        name, replicas, takes_adapters ? "modelRef: {name: a/b}" : "", decode_module);
  }
};

inline constexpr const char* kNoGenerations = R"(dynamod.dev/worker-generations: "false")";

}  // namespace dynamod::controllers::graph
