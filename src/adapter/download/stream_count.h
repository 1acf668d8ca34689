// How many streams a file is fetched with: more while more of them bring more. Pure.
#pragma once

#include <cstddef>
#include <cstdint>

#include "base/system/clock.h"

namespace dynamod::adapter {

class StreamCount {
 public:
  explicit StreamCount(std::size_t most);

  [[nodiscard]] std::size_t wanted() const { return wanted_; }

  // What came in a period with as many streams as were wanted.
  void measured(std::uint64_t bytes, Duration period);
  // The source asks for less.
  void refused();

 private:
  std::size_t most_;
  std::size_t wanted_;
  std::size_t before_ = 0;     // the number that is compared with; 0: none yet
  double rate_before_ = 0;     // of that number, in bytes a second
  unsigned periods_left_ = 0;  // until more are tried again
};

}  // namespace dynamod::adapter
