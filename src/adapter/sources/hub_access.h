// Hugging Face's settings, read as huggingface_hub reads them. An empty variable counts as unset.
#pragma once

#include <cstdint>
#include <string>

#include "base/system/env.h"
#include "base/system/files.h"

namespace dynamod::adapter {

struct HubAccess {
  std::string endpoint = "https://huggingface.co";
  std::string token = {};        // a secret; "" for anonymous requests
  std::string token_place = {};  // Messages name the token's origin with it, as in "HF_TOKEN".
  std::string cache = {};        // ~/.cache/huggingface/hub
  enum class Reach : std::uint8_t { kOnline, kOffline } reach = Reach::kOnline;
  // Messages name this as the variable that switched offline mode on.
  std::string offline_variable = "HF_HUB_OFFLINE";
  // Messages give this advice when the hub wants a token and none was sent.
  std::string token_advice = "set HF_TOKEN";
  // Names a setting that forbids requests to the hub because we cannot honour it; else "".
  std::string unsupported = {};
};

[[nodiscard]] HubAccess hub_access(const Env& env, const Files& files);

}  // namespace dynamod::adapter
