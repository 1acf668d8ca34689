// No edit alone is an excuse, except a scale to zero, and neither is the loss of the operator.
#include "sim/gateway/excuses.h"

#include <initializer_list>
#include <utility>

namespace dynamod::sim {

std::string_view find_excuse(const Circumstances& facts) {
  const std::initializer_list<std::pair<std::string_view, bool>> excuses = {
      {"it was scaled to zero", facts.was_scaled_to_zero},
      {"its gateway was killed", facts.gateway_killed},
      {"a worker that held it was killed", facts.holder_killed},
      {"it needs a load on demand, and its source cannot be read",
       facts.has_unkept_version && (facts.source_unavailable || facts.source_unusable)},
      {"it lost a worker while it was suspended", facts.worker_replaced && facts.is_suspended},
      {"a new worker can read neither the source nor a peer",
       facts.worker_replaced && facts.source_unavailable && !facts.has_peers},
      {"a new worker gets no unchecked copy of a pinned URI",
       facts.worker_replaced && facts.adds_pin},
      {"a new worker has read other files than the workers of the other role",
       facts.worker_replaced && facts.has_roles && facts.was_overwritten},
      {"a new worker may not or cannot load it", facts.worker_replaced && facts.source_unusable}};
  for (const auto& [text, applies] : excuses) {
    if (applies) return text;
  }
  return "";
}

}  // namespace dynamod::sim
