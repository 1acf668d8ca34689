// Which requests must have a batch to themselves.
#include "protocol/engines/watch_rules.h"

#include <gtest/gtest.h>

namespace dynamod::engines {
namespace {

TEST(WatchRules, OnlyAMemberThatIsSetMakesARequestUnbatchable) {
  for (const char* body :
       {R"({"prompt_logprobs":0})", "{\"echo\" :\n true}", R"({"echo":false,"echo":true})",
        R"({"sampling_params":{"prompt_logprobs":1}})"}) {
    EXPECT_TRUE(is_unbatchable(EngineKind::kVllm, body)) << body;
    EXPECT_FALSE(is_unbatchable(EngineKind::kSglang, body)) << body;
  }
  for (const char* body : {"", R"({"prompt_logprobs": null,"echo":false})", R"({"prompt":"echo"})",
                           R"("echo")", R"({"prompt":"{\"echo\":true}"})", R"({"logprobs":1})"}) {
    EXPECT_FALSE(is_unbatchable(EngineKind::kVllm, body)) << body;
  }
}

}  // namespace
}  // namespace dynamod::engines
