// Blocks of ports, one for each pod address.
#include "local/node/shared_ports.h"

#include <cstdint>
#include <string>

#include <boost/asio/ip/address_v4.hpp>

namespace dynamod::node {

namespace {

struct SharedPort {
  const char* variable;
  std::string_view usual;
  std::uint32_t place;  // in the pod's block; the ranks of a worker count on from there
};

constexpr SharedPort kSharedPorts[] = {{"DYN_FORWARDPASS_METRIC_PORT", "20380", 0},
                                       {"NIXL_TELEMETRY_PROMETHEUS_PORT", "19090", 8}};

// Dynamo refuses ports over 49151, and from 32768 on Linux gives them to connections.
constexpr std::uint32_t kFirst = 20384;
constexpr std::uint32_t kBlock = 16;
constexpr std::uint32_t kBlocks = (32768 - kFirst) / kBlock;
// So that two nodes of one machine, whose pods differ in the second byte, begin apart.
constexpr std::uint32_t kNodeDistance = 37;

}  // namespace

void separate_ports(Variables& variables, std::string_view pod_ip) {
  boost::system::error_code error;
  const auto address = boost::asio::ip::make_address_v4(pod_ip, error);
  if (error || pod_ip == "127.0.0.1") return;  // of the host's network
  const auto [_, node, high, low] = address.to_bytes();
  const std::uint32_t block = (node * kNodeDistance + high * 254U + low) % kBlocks;
  for (const SharedPort& port : kSharedPorts) {
    const auto found = variables.find(port.variable);
    if (found == variables.end() || found->second != port.usual) continue;
    found->second = std::to_string(kFirst + block * kBlock + port.place);
  }
}

}  // namespace dynamod::node
