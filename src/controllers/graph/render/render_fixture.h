// Graphs from committed files, and all that they become. For tests.
#pragma once

#include <string>
#include <vector>

#include "controllers/graph/render/render_graph.h"

namespace dynamod::controllers::graph {

// The manifests that Dynamo's users start from, written in both versions: folders of
// testdata/stock.
inline constexpr const char* kStockManifests[] = {"diffusers",
                                                  "eks-disagg",
                                                  "global-planner",
                                                  "hello-world",
                                                  "mocker-agg",
                                                  "mocker-disagg",
                                                  "sglang-agg",
                                                  "sglang-disagg",
                                                  "trtllm-agg",
                                                  "trtllm-disagg-planner",
                                                  "vllm-agg",
                                                  "vllm-agg-lora",
                                                  "vllm-agg-lora-hf",
                                                  "vllm-agg-router",
                                                  "vllm-agg-router-kv-approx",
                                                  "vllm-agg-tracing",
                                                  "vllm-disagg",
                                                  "vllm-disagg-kvbm",
                                                  "vllm-disagg-planner"};

// `path` starts in testdata. Of either version; in the namespace "demo" unless it says otherwise.
[[nodiscard]] kinds::DynamoGraphDeployment graph_of(const std::string& path);

// In the order they are made.
[[nodiscard]] std::vector<Wanted> all_objects(const kinds::DynamoGraphDeployment& graph,
                                              const Generation& generation = {});

// Likewise, with the generation that the controller gives a new graph.
[[nodiscard]] std::vector<Wanted> objects_of_new_graph(const kinds::DynamoGraphDeployment& graph);

}  // namespace dynamod::controllers::graph
