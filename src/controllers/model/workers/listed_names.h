// Counts how many workers list each adapter name, so that a name that none lists is known without
// asking each. Only hashes are stored.
#pragma once

#include <cstddef>
#include <functional>
#include <string_view>
#include <unordered_map>

namespace dynamod::controllers::model {

class ListedNames {
 public:
  void add(std::string_view name) { ++counts_[hash(name)]; }

  // Requires an earlier add().
  void remove(std::string_view name) {
    if (--counts_.at(hash(name)) == 0) counts_.erase(hash(name));
  }

  // False is certain.
  [[nodiscard]] bool may_contain(std::string_view name) const {
    return counts_.contains(hash(name));
  }

 private:
  static std::size_t hash(std::string_view name) { return std::hash<std::string_view>()(name); }

  std::unordered_map<std::size_t, std::size_t> counts_;
};

}  // namespace dynamod::controllers::model
