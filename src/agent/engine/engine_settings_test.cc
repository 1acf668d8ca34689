// What trainers learn of an engine's settings.
#include "agent/engine/engine_settings.h"

#include <gtest/gtest.h>

namespace dynamod::engine {
namespace {

TEST(TrainerSettings, PreferTheEnginesWordAndLeaveOutTheRest) {
  const json::value reported = decode_json(R"({
    "lora_config": {"max_lora_rank": 64, "lora_dtype": "x"},
    "model_config": {"logprobs_mode": "raw_logprobs", "hf_token": "secret", "dtype": {"a": 1}},
    "load_config": {"download_dir": "/models"}})")
                                   .value();
  EXPECT_EQ(
      json::value(trainer_settings(reported.get_object(), {.rank_max = 16, .batch_slots = 8})),
      decode_json(R"({"lora_config": {"max_lora_rank": 64, "max_loras": 8},
                            "parallel_config": {},
                            "model_config": {"logprobs_mode": "raw_logprobs"}})")
          .value());
}

}  // namespace
}  // namespace dynamod::engine
