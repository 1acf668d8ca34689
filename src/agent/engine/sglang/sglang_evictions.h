// Tells SGLang's evictions from a restart. Pure.
//
// With --max-loaded-loras (1.0: --max-host-loras), SGLang drops the least recently used adapter
// from its list when it loads another, and loads it again for the next request that names it. So
// an eviction never shortens the list, and a restart does.
#pragma once

#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "agent/engine/engine.h"

namespace dynamod::engine {

class SglangEvictions {
 public:
  // Records a successful load. From now on, the engine can reload `adapter` by itself.
  void loaded(const HeldAdapter& adapter);
  void unloading(const std::string& name);
  // Forgets everything.
  void restarted();

  // Returns false if the list is shorter than evictions can explain, which indicates a restart.
  [[nodiscard]] bool explains(const std::vector<HeldAdapter>& listed) const {
    return listed.size() >= listed_min_;
  }

  // Takes the list as the basis of the next explains(). `changing` are the names that are being
  // loaded or unloaded, and do not count.
  void observed(const std::vector<HeldAdapter>& listed, const std::set<std::string>& changing);

  // Returns the loaded adapters that are not in the list.
  [[nodiscard]] std::vector<HeldAdapter> evicted(const std::vector<HeldAdapter>& listed) const;

  [[nodiscard]] const std::map<std::string, std::string>& directories() const { return loaded_; }

 private:
  std::map<std::string, std::string> loaded_;  // name to directory
  std::set<std::string> listed_;               // names in the last list
  std::size_t listed_min_ = 0;
};

}  // namespace dynamod::engine
