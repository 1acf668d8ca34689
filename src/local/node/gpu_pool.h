// Which GPU of the machine belongs to which pod.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "base/result.h"

namespace dynamod::node {

class GpuPool {
 public:
  explicit GpuPool(std::int64_t count) : count_(count) {}

  // The lowest free ones, as CUDA_VISIBLE_DEVICES names them: "0,1". The same owner gets the same
  // again. kUnavailable: not so many are free. Free ones in `preferred` go first, in that order.
  [[nodiscard]] Result<std::string> take(const std::string& owner, std::int64_t wanted,
                                         std::vector<std::int64_t> preferred = {});
  // Those an owner had before the node was started again.
  void adopt(const std::string& owner, const std::string& devices);
  // All of owners that begin with `prefix`.
  void release(const std::string& prefix);

 private:
  std::int64_t count_;
  std::map<std::string, std::string> owners_;
};

// Takes the numbers in `assigned` as positions in `offered`, the CUDA_VISIBLE_DEVICES of the image
// or the node: "1" of "4,5" is "5". Numbers beyond that list stay.
[[nodiscard]] std::string visible_devices(const std::string& assigned, const std::string& offered);

}  // namespace dynamod::node
