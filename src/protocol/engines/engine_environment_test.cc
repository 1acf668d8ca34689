// Which of its engine's variables an agent adopts.
#include "protocol/engines/engine_environment.h"

#include <gmock/gmock.h>

namespace dynamod::engines {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::Pair;

TEST(AdoptedEngineVariables, AreOnlyKeysAndHubSettings) {
  EXPECT_THAT(adopted_engine_variables({{"DYNAMOD_ENGINE_ENV_VLLM_API_KEY", "key"},
                                        {"DYNAMOD_ENGINE_ENV_HF_TOKEN", "token"},
                                        {"DYNAMOD_ENGINE_ENV_HF_HUB_OFFLINE", "1"},
                                        {"DYNAMOD_ENGINE_ENV_AWS_ACCESS_KEY_ID", "id"},
                                        {"DYNAMOD_ENGINE_ENV_DYN_SYSTEM_PORT", "1"}}),
              ElementsAre(Pair("HF_TOKEN", "token"), Pair("VLLM_API_KEY", "key")));
}

TEST(AdoptedEngineVariables, IncludeTheProxyButNotForTheCluster) {
  EnvironmentMap environment{{"DYNAMOD_ENGINE_ENV_HTTPS_PROXY", "http://proxy:3128"},
                             {"DYNAMOD_ENGINE_ENV_NO_PROXY", ".corp"},
                             {"KUBERNETES_SERVICE_HOST", "10.96.0.1"}};
  const char* exceptions = ".corp,localhost,127.0.0.1,::1,.svc,.cluster.local,10.96.0.1";
  EXPECT_THAT(adopted_engine_variables(environment),
              ElementsAre(Pair("HTTPS_PROXY", "http://proxy:3128"), Pair("NO_PROXY", exceptions),
                          Pair("no_proxy", exceptions)));
  environment["AWS_ENDPOINT_URL"] = "http://minio.store:9000";
  environment["HF_ENDPOINT"] = "https://hub.example.com";
  EXPECT_EQ(adopted_engine_variables(environment)["no_proxy"],
            ".corp,localhost,127.0.0.1,::1,.svc,.cluster.local,minio.store,10.96.0.1");
  environment["no_proxy"] = "*";
  EXPECT_THAT(adopted_engine_variables(environment), IsEmpty());
}

TEST(AdoptedEngineVariables, NeverMixTheAgentsHubWithTheEngines) {
  for (const char* own : {"HF_ENDPOINT", "HF_TOKEN", "HUGGING_FACE_HUB_TOKEN", "HF_TOKEN_PATH"}) {
    EXPECT_THAT(adopted_engine_variables({{own, "own"},
                                          {"DYNAMOD_ENGINE_ENV_HF_ENDPOINT", "http://mirror"},
                                          {"DYNAMOD_ENGINE_ENV_HF_TOKEN", "token"}}),
                IsEmpty())
        << own;
  }
}

TEST(WorkerS3Settings, AreAdoptedWholeOrNotAtAll) {
  const EnvironmentMap worker{{"DYNAMOD_ENGINE_ENV_AWS_ENDPOINT", "http://minio"},
                              {"DYNAMOD_ENGINE_ENV_AWS_ACCESS_KEY_ID", "id"},
                              {"DYNAMOD_ENGINE_ENV_AWS_REGION", ""},
                              {"AWS_EC2_METADATA_DISABLED", "true"}};
  EnvironmentMap adopted = worker;
  adopted.insert({{"AWS_ENDPOINT", "http://minio"}, {"AWS_ACCESS_KEY_ID", "id"}});
  EXPECT_EQ(with_worker_s3_settings(worker), adopted);
  for (const char* own : {"AWS_ENDPOINT_URL", "AWS_ACCESS_KEY_ID", "AWS_WEB_IDENTITY_TOKEN_FILE"}) {
    EnvironmentMap environment = worker;
    environment[own] = "own";
    EXPECT_EQ(with_worker_s3_settings(environment), environment) << own;
  }
}

}  // namespace
}  // namespace dynamod::engines
