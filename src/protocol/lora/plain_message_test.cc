#include "protocol/lora/plain_message.h"

#include <initializer_list>
#include <utility>

#include <gtest/gtest.h>

namespace dynamod::lora {
namespace {

TEST(PlainMessage, DropsOnlyTheWorkersPrefixes) {
  for (const auto& [message, plain] : std::initializer_list<std::pair<const char*, const char*>>{
           {"Failed to download LoRA: Download failed: s3://b/x: nothing is there",
            "s3://b/x: nothing is there"},
           {"RankTooHigh on w-0: Failed to add LoRA 'it's': LoRA rank 64 is greater",
            "RankTooHigh on w-0: LoRA rank 64 is greater"},
           {"w-0: Failed to download LoRA: a; w-1: Failed to download LoRA: b", "w-0: a; w-1: b"},
           {"Failed to download LoRA: ", "Failed to download LoRA: "},
           {"Failed to add LoRA 'cut", "Failed to add LoRA 'cut"},
           {"Failed to unload LoRA: timeout", "Failed to unload LoRA: timeout"},
           {"", ""}})
    EXPECT_EQ(plain_message(message), plain);
}

}  // namespace
}  // namespace dynamod::lora
