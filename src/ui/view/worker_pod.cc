// An API server returns every quantity as a string.
#include "ui/view/worker_pod.h"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/document/json.h"
#include "base/document/json_fields.h"
#include "base/text/text_pool.h"
#include "kube/decode.h"
#include "kube/pod.h"
#include "kube/quantity.h"

namespace dynamod::kube {

template <>
view::WorkerPod from_json<view::WorkerPod>(const json::value& value, std::vector<Problem>& problems,
                                           TextPool* texts) {
  view::WorkerPod pod{from_json<Pod>(value, problems, texts)};
  if (!value.is_object()) return pod;
  const json::object& spec = object_in(value.get_object(), "spec");
  constexpr std::string_view kLimit = "resources.limits.memory";
  for (const json::value& container : array_in(spec, "containers")) {
    const std::string own = string_at(container, kLimit);
    const auto limit = Quantity::parse(own.empty() ? text_at(spec, kLimit) : own);
    if (limit && limit->sign() > 0)
      pod.memory_limits[string_at(container, "name")] = static_cast<std::uint64_t>(limit->value());
  }
  return pod;
}

}  // namespace dynamod::kube
