// The lines are vLLM 0.31's, shortened.
#include "local/serve/engine_phase.h"

#include <utility>

#include <gtest/gtest.h>

namespace dynamod::serve {
namespace {

TEST(EnginePhase, FollowsAStart) {
  const std::pair<const char*, const char*> steps[] = {
      {"\nW1231 flop_counter.py:29] triton not found\n", ""},
      {"INFO [api_utils.py:286] non-default args: {'port': 28001}\n",
       "reading the model's configuration"},
      {"INFO [model.py:699] Resolved architecture: LlamaForCausalLM\n", "starting its processes"},
      {"WARNING [vllm.py:1715] TORCH_COMPILE_DISABLE is set, disabling torch.compile.\n",
       "starting its processes"},
      {"INFO [cpu_model_runner.py:69] Starting to load model /models/100%...\n",
       "loading the weights"},
      {"Loading safetensors checkpoint shards:   0% Completed | 0/5\r", "loading the weights, 0%"},
      {"Loading safetensors checkpoint shards:  40% Completed | 2/5\n", "loading the weights, 40%"},
      {"Loading safetensors checkpoint shards: \x1b[2J%\n", "loading the weights"},
      {"INFO [default_loader.py:484] Loading weights took 4.42 seconds\n", "preparing the model"},
      {"INFO [backends.py] Dynamo bytecode transform time: 5.1 s\n", "compiling the model"},
      {"INFO [kv_cache_utils.py:2464] CPU KV cache size: 46,592 tokens\n", "warming up"},
      {"INFO [core.py:380] init engine (profile, create kv cache, warmup model) took 7.75 s",
       "starting its server"},
  };
  std::string log;
  for (const auto& [line, phase] : steps) {
    log += line;
    EXPECT_EQ(engine_phase(log), phase) << line;
  }
}

}  // namespace
}  // namespace dynamod::serve
