// Refusals in the pods' states, and shortened contexts in vLLM's log.
#include "local/up/engine_outcome.h"

#include <string>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "ui/object_state.h"
#include "ui/object_watch.h"

namespace dynamod::cli {
namespace {

TEST(EngineRefusalIn, FindsOnlyTheRefusalOfAnEngine) {
  const auto refusal = [](const std::string& message) {
    const ObjectState state{Progress::kWaiting,
                            "container main waits: CreateContainerError: " + message};
    return engine_refusal_in({{{"Pod", {"ns", "a"}}, {}}, {{"Pod", {"ns", "b"}}, {state}}});
  };
  EXPECT_EQ(refusal("vLLM cannot start: GPU 0 is full"), "vLLM cannot start: GPU 0 is full");
  EXPECT_EQ(refusal("no command specified"), "");
}

TEST(ShortContextLine, HasBothLengthsOnlyIfTheContextWasShortened) {
  const std::string start = "starting\nINFO [kv_cache_utils.py] Auto-fit max_model_len: ";
  EXPECT_THAT(short_context_line(start + "reduced from 131072 to 1904 to fit in available GPU"),
              ::testing::StartsWith("The context is 1904 tokens in place of the model's 131072,"));
  for (const char* rest :
       {"full model context length 8192 fits", "reduced from ", "reduced from 9 to x"})
    EXPECT_EQ(short_context_line(start + rest), "") << rest;
}

TEST(ShortContextLine, HasTheFinalLengthOfAnEngineThatFitsItAfterItsWarmUp) {
  const std::string last = "WARNING --max-model-len auto reduced max_model_len from 4096 to 1904 (";
  EXPECT_THAT(short_context_line(last),
              ::testing::StartsWith("The context is 1904 tokens in place of the model's 4096,"));
  EXPECT_THAT(short_context_line("Auto-fit max_model_len: reduced from 8192 to 4096 to\n" + last),
              ::testing::StartsWith("The context is 1904 tokens in place of the model's 8192,"));
}

}  // namespace
}  // namespace dynamod::cli
