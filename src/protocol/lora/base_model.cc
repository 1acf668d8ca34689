// Hash and names of a base model.
#include "protocol/lora/base_model.h"

#include "base/text/hash.h"
#include "base/text/ascii.h"

namespace dynamod::lora {

std::string base_model_hash(std::string_view name) {
  return sha256_hex(name).substr(0, 8);
}

std::string base_model_service(std::string_view name) {
  return "dynamo-model-" + base_model_hash(name);
}

std::string model_stem(std::string_view name) {
  while (name.ends_with('/')) name.remove_suffix(1);
  std::string stem = lower(name.substr(name.rfind('/') + 1));
  std::erase_if(stem, [](char c) { return !is_alphanumeric(c); });
  return stem;
}

}  // namespace dynamod::lora
