// A multinode worker, and the templates that it becomes. For tests.
#pragma once

#include <string>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "base/document/yaml.h"
#include "controllers/graph/multinode/group_templates.h"
#include "controllers/graph/render/engine.h"
#include "controllers/graph/render/pod_template.h"

namespace dynamod::controllers::graph {

struct GroupWorker {
  std::string main;  // the container's fields, in YAML
  int gpus = 0;
  std::string annotations = {};
  bool has_model = false;
  std::string pod = {};  // more fields of its spec

  [[nodiscard]] kinds::DynamoComponentDeployment written() const {
    kinds::DynamoComponentDeployment worker;
    worker.metadata = {.name = "w", .ns = "team"};
    worker.spec.name = "Worker";
    worker.spec.type = "worker";
    worker.spec.backend_framework = "vllm";
    worker.spec.multinode.emplace();
    if (has_model) worker.spec.model_ref = kinds::ModelRef{.name = "m"};
    worker.spec.pod_template =
        decode_yaml(
            fmt::format("{{metadata: {{annotations: {{{}}}}}, spec: {{containers: [{{name: "
                        "main, resources: {{limits: {{nvidia.com/gpu: {}}}}}, {}}}], {}}}}}",
                        annotations, gpus, main, pod))
            .value();
    return worker;
  }

  [[nodiscard]] kinds::DynamoComponentDeployment completed() const {
    kinds::DynamoComponentDeployment worker = written();
    (void)complete_worker(worker.spec, "vllm");
    return worker;
  }

  [[nodiscard]] Result<GroupTemplates> templates() const {
    const kinds::DynamoComponentDeployment worker = completed();
    const Place place = place_of(worker);
    TRY(const json::object single,
        render_pod_template(worker, place, component_labels(worker, place),
                            {.agent_image = "dynamod:1"}));
    return render_group_templates(worker.spec, single);
  }

  [[nodiscard]] std::string warning() const {
    return review_worker(completed().spec, "vllm").value_or(Addition{}).message;
  }
};

inline const json::object& first_container(const json::object& pod_template) {
  return array_at(pod_template, "spec.containers").at(0).as_object();
}

}  // namespace dynamod::controllers::graph
