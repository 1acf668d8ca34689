// Each pitfall of a platform, beside the pod that has avoided it.
#include "ui/diagnosis/doctor/platform.h"

#include <fmt/format.h>
#include <gmock/gmock.h>

#include "base/document/yaml.h"

namespace dynamod::diagnosis {
namespace {

using ::testing::HasSubstr;

struct WorkerRow {
  const char* reason;
  const char* engine = "";
  const char* agent = "";
  const char* volume = "emptyDir: {}";
};

TEST(DoctorPlatform, NamesWhatAWorkersPodLacks) {
  const char* guaranteed =
      "resources: {requests: {cpu: '1', memory: 1Gi}, limits: {cpu: '1', memory: 1Gi}}";
  const char* proxy = "env: [{name: HTTPS_PROXY, value: p}]";
  const WorkerRow rows[] = {
      {""},
      {"EngineOnIPv4", "command: [vllm, serve, m, --host, 0.0.0.0]"},
      {"", "command: [vllm, serve, m, --host, '::']"},
      {"CacheUnbounded", "", "", "emptyDir: {sizeLimit: 1Gi}"},
      {"CacheUnbounded", "resources: {limits: {ephemeral-storage: 1Gi}}"},
      {"", "", "args: [--cache-size=1GB]", "emptyDir: {sizeLimit: 1Gi}"},
      {"HostPathNotShared", "", "", "hostPath: {path: /c}"},
      {"QoSLowered", guaranteed},
      {"", guaranteed, guaranteed},
      {"ProxyNotShared", proxy},
      {"", proxy, "env: [{name: DYNAMOD_ENGINE_ENV_HTTPS_PROXY, value: p}]"},
  };
  for (const WorkerRow& row : rows) {
    PlatformFacts facts;
    facts.add_worker(
        decode_yaml(fmt::format("{{spec: {{containers: [{{name: main, {}}}, {{name: dynamod-agent, "
                                "{}}}], volumes: [{{name: dynamod-adapters, {}}}]}}, status: "
                                "{{podIP: 'fd00::1', containerStatuses: [{{name: dynamod-agent, "
                                "restartCount: 1}}]}}}}",
                                row.engine, row.agent, row.volume))
            ->as_object());
    const std::vector<Finding> findings = check_platform(facts, {});
    ASSERT_EQ(findings.size(), 1U);
    EXPECT_EQ(findings[0].verdict == Verdict::kOk ? "" : findings[0].reason, row.reason)
        << row.engine << row.volume;
  }
}

TEST(DoctorPlatform, ExplainsRefusedTokensAndPods) {
  PlatformFacts facts{.key_set = fail(Error::Kind::kNotFound, "404"), .denying = {{"team", "w"}}};
  for (const char* name : {"another-teams", "dynamo-operator-controller-manager"}) {
    facts.add_deployment(
        decode_yaml(fmt::format("{{metadata: {{name: {}}}, status: {{conditions: [{{type: "
                                "ReplicaFailure, status: 'True', message: unable to validate "
                                "against any security context constraint}}]}}}}",
                                name))
            ->as_object());
  }
  const std::vector<Finding> findings = check_platform(facts, {});
  ASSERT_EQ(findings.size(), 2U);
  EXPECT_THAT(findings[0].message, HasSubstr("team/w, and the API server publishes no token keys"));
  EXPECT_THAT(findings[0].remedy.advice, HasSubstr("tokenReview"));
  EXPECT_THAT(findings[1].message, HasSubstr("dynamo-operator"));
  EXPECT_THAT(findings[1].remedy.advice, HasSubstr("OpenShift"));
}

}  // namespace
}  // namespace dynamod::diagnosis
