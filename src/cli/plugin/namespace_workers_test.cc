#include "cli/plugin/namespace_workers.h"

#include <utility>

#include <gtest/gtest.h>

#include "base/document/yaml.h"

namespace dynamod::plugin {
namespace {

TEST(RunsWorkers, CountsEnginesWithAndWithoutABaseModel) {
  const std::pair<const char*, bool> rows[] = {
      {"metadata: {labels: {nvidia.com/dynamo-base-model-hash: h}}", true},
      {"spec: {template: {metadata: {labels: {nvidia.com/dynamo-component-type: decode}}}}", true},
      {"spec: {containers: [{image: 'vllm/vllm-openai:v0.31.0', args: [--model, m]}]}", true},
      {"spec: {template: {spec: {containers: [{command: [python3, -m, dynamo.sglang]}]}}}", true},
      {"spec: {replicas: 0, template: {spec: {containers: [{command: [vllm, serve, m]}]}}}", false},
      {"{spec: {containers: [{command: [vllm, serve, m]}]}, status: {phase: Failed}}", false},
      {"spec: {containers: [{image: vllm/vllm-openai, command: [vllm, bench, serve]}]}", false},
      {"spec: {containers: [{image: vllm-runtime, command: [python3, -m, dynamo.frontend]}]}",
       false},
      {"spec: {containers: [{image: dynamod, args: [operator]}]}", false},
      {"spec: {containers: [{image: minio/minio, args: [server]}]}", false}};
  for (const auto& [yaml, expected] : rows)
    EXPECT_EQ(runs_workers(decode_yaml(yaml).value().as_object()), expected) << yaml;
}

}  // namespace
}  // namespace dynamod::plugin
