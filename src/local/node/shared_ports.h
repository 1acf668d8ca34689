// Ports that Dynamo's runtimes take at every address of the machine, whatever they are told of
// their pod's: the same number in each pod, which containers may have and processes may not.
#pragma once

#include <string_view>

#include "local/node/environment.h"

namespace dynamod::node {

// Gives the pod at `pod_ip` numbers of its own where its variables have the usual ones. What
// somebody chose stays.
void separate_ports(Variables& variables, std::string_view pod_ip);

}  // namespace dynamod::node
