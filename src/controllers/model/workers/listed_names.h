// The adapter names that any worker lists, so that no worker is asked for a name that none has.
#pragma once

#include <cstdint>
#include <map>
#include <unordered_map>

#include "base/text/text.h"
#include "protocol/lora/lora_id.h"

namespace dynamod::controllers::model {

class ListedNames {
 public:
  using Counts = std::map<Text, int, std::less<>>;  // Counts the workers that list each name.

  void add(const Text& name, int workers) {
    const auto names = by_id_.try_emplace(lora::lora_id(name)).first;
    const auto count = names->second[name] += workers;
    if (count == 0) names->second.erase(name);
    if (names->second.empty()) by_id_.erase(names);
  }

  // The listed names with the same lora_id, which may include `name` itself.
  [[nodiscard]] Counts with_id_of(std::string_view name) const {
    const auto found = by_id_.find(lora::lora_id(name));
    return found == by_id_.end() ? Counts() : found->second;
  }

 private:
  std::unordered_map<std::uint32_t, Counts> by_id_;
};

}  // namespace dynamod::controllers::model
