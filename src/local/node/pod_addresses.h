// Addresses of this machine for pods, each pod its own for as long as it lives.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>

namespace dynamod::node {

class PodAddresses {
 public:
  // The first two numbers of all: "127.64".
  explicit PodAddresses(std::string network) : network_(std::move(network)) {}

  // `known` is the address that the pod had before, or "": it keeps it when it is free. Freed
  // addresses come back last, so that nobody talks to the wrong pod.
  [[nodiscard]] std::string take(const std::string& uid, const std::string& known);
  void release(const std::string& uid);

 private:
  [[nodiscard]] bool is_free(const std::string& address) const;

  std::string network_;
  std::uint32_t last_ = 0;
  std::map<std::string, std::string> by_uid_;
};

}  // namespace dynamod::node
