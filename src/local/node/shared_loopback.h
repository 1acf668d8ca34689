// Pods of one machine share 127.0.0.1, so each one's own address stands in for its loopback.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "kube/metadata.h"

namespace dynamod::node {

// In a worker behind a gateway, replaces the value of `--host 127.0.0.1` with `pod_ip`, also inside
// a shell's text. Its agent looks for the engine there, and two engines can have the same port.
void separate_loopback(std::vector<std::string>& command, const kube::ObjectMeta& pod,
                       std::string_view pod_ip);

}  // namespace dynamod::node
