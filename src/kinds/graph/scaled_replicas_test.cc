// A sequence of writes to one graph, by its user and by its scaling adapter.
#include "kinds/graph/scaled_replicas.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "base/document/json_fields.h"
#include "base/document/yaml.h"

namespace dynamod::kinds {
namespace {

class ScaledGraph {
 public:
  // Replaces the whole object, annotations included. Returns the stored count.
  std::int64_t write(int replicas, std::string_view annotations = "") {
    json::object graph =
        decode_yaml(
            fmt::format("{{apiVersion: nvidia.com/v1beta1, metadata: {{annotations: {{{}}}}}, "
                        "spec: {{components: [{{name: a, scalingAdapter: {{}}, replicas: {}}}]}}}}",
                        annotations, replicas))
            .value()
            .as_object();
    complete_replicas(graph, stored_);
    stored_ = std::move(graph);
    return integer_in(array_at(stored_, "spec.components").front().as_object(), "replicas");
  }

  std::int64_t scale(int replicas) {
    return write(replicas, fmt::format("{}: a={}", kScaledReplicasAnnotation, replicas));
  }

 private:
  json::object stored_;
};

TEST(CompleteReplicas, TakesTheSchemasDefaultForNoRequest) {
  ScaledGraph graph;
  EXPECT_EQ(graph.write(1), 1);
  EXPECT_EQ(graph.scale(3), 3);
  EXPECT_EQ(graph.write(1, "dynamod.dev/scaled-replicas: a=3"), 3) << "kubectl apply";
  EXPECT_EQ(graph.write(1), 3) << "kubectl replace";
  EXPECT_EQ(graph.scale(1), 1);
  EXPECT_EQ(graph.scale(0), 0);
  EXPECT_EQ(graph.write(1), 0);
}

TEST(CompleteReplicas, TakesTheManifestsOwnCountForNoRequest) {
  ScaledGraph graph;
  EXPECT_EQ(graph.write(2), 2);
  EXPECT_EQ(graph.scale(5), 5);
  EXPECT_EQ(graph.write(2), 5);
  EXPECT_EQ(graph.write(2), 5);
  EXPECT_EQ(graph.scale(2), 2);
}

TEST(CompleteReplicas, LeavesANewCountToValidation) {
  ScaledGraph graph;
  graph.write(2);
  graph.scale(5);
  EXPECT_EQ(graph.write(4), 4);
}

TEST(CompleteReplicas, KeepsTheCountWhenAutoscalingBeginsOrAnOlderGraphIsAppliedAgain) {
  const auto graph_with = [](const std::string& fields) {
    return decode_yaml("{spec: {components: [{name: a, " + fields + "}]}}").value().as_object();
  };
  json::object before = graph_with("replicas: 3");
  json::object graph = graph_with("replicas: 1, scalingAdapter: {}");
  complete_replicas(graph, before);
  EXPECT_EQ(graph, graph_with("replicas: 3, scalingAdapter: {}"));

  before = graph;
  graph = graph_with("replicas: 2, scalingAdapter: {}");
  make_object(make_object(before, "metadata"),
              "annotations")["kubectl.kubernetes.io/last-applied-configuration"] =
      encode_json(graph);
  complete_replicas(graph, before);
  EXPECT_EQ(graph.at("spec"), before.at("spec"));
}

TEST(CompleteReplicas, RemembersTheManifestsCountAcrossARestore) {
  ScaledGraph graph;
  EXPECT_EQ(graph.write(5, "dynamod.dev/initial-replicas: 'x,=,a=2,b=q'"), 5);
  EXPECT_EQ(graph.write(2), 5);
}

}  // namespace
}  // namespace dynamod::kinds
