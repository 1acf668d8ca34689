// Reads JSON lines from standard input: first the settings of a DrivenCluster, and then its
// commands. It answers each command with one line.
#include <cstdlib>
#include <iostream>
#include <string>

#include "base/document/json.h"
#include "sim/versions/driven_cluster.h"

int main() {
  using dynamod::base::decode_json;
  std::string line;
  if (!std::getline(std::cin, line)) return EXIT_FAILURE;
  dynamod::sim::DrivenCluster cluster(decode_json(line).value().as_object());
  while (std::getline(std::cin, line)) {
    const auto reply = cluster.run(decode_json(line).value().as_object());
    std::cout << dynamod::base::encode_json(reply) << '\n' << std::flush;
  }
  // The simulated processes are still running, so the cluster must not be destroyed.
  std::_Exit(EXIT_SUCCESS);
}
