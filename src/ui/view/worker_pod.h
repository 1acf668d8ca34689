// A worker's pod with its memory limits, which kube::Pod leaves out.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "base/document/json.h"
#include "base/text/text_pool.h"
#include "kube/decode.h"
#include "kube/pod.h"

namespace dynamod::view {

struct WorkerPod : kube::Pod {
  // By the container's name. A container without a limit of its own has the pod's, if there is one.
  std::map<std::string, std::uint64_t> memory_limits = {};
};

}  // namespace dynamod::view

namespace dynamod::kube {

template <>
[[nodiscard]] view::WorkerPod from_json<view::WorkerPod>(const json::value& value,
                                                         std::vector<Problem>& problems,
                                                         TextPool* texts);

}  // namespace dynamod::kube
