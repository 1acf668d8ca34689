// Keeps a lower bound on the length of SGLang's list.
#include "agent/engine/sglang/sglang_evictions.h"

#include <algorithm>
#include <string_view>

namespace dynamod::engine {

void SglangEvictions::loaded(const HeldAdapter& adapter) {
  loaded_[adapter.name] = adapter.folder;
  listed_min_ = std::max<std::size_t>(listed_min_, 1);  // it may have displaced another
}

// An evicted adapter counts too: a request may have brought it back since the last list.
void SglangEvictions::unloading(const std::string& name) {
  const bool was_known = loaded_.erase(name) + listed_.erase(name) > 0;
  if (was_known && listed_min_ > 0) --listed_min_;
}

void SglangEvictions::restarted() {
  *this = {};
}

void SglangEvictions::observed(const std::vector<HeldAdapter>& listed,
                               const std::set<std::string>& changing) {
  listed_.clear();
  for (const HeldAdapter& adapter : listed) {
    if (!changing.contains(adapter.name)) listed_.insert(adapter.name);
  }
  listed_min_ = listed_.size();
}

std::vector<HeldAdapter> SglangEvictions::evicted(const std::vector<HeldAdapter>& listed) const {
  std::set<std::string_view> names;
  for (const HeldAdapter& adapter : listed) names.insert(adapter.name);
  std::vector<HeldAdapter> missing;
  for (const auto& [name, directory] : loaded_) {
    if (!names.contains(name)) missing.push_back({name, directory});
  }
  return missing;
}

}  // namespace dynamod::engine
