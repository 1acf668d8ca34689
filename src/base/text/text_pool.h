// Finds texts that were read a moment ago, so that objects that are read one after the other share
// what they say alike.
#pragma once

#include <string_view>
#include <utility>
#include <vector>

#include "base/text/text.h"

namespace dynamod::base {

// Remembers a bounded number of texts, and forgets one for another: what it misses is only a copy
// more.
class TextPool {
 public:
  [[nodiscard]] Text get(std::string_view text);

 private:
  std::vector<std::pair<Text, Text>> recent_;  // by hash; empty before the first text
};

}  // namespace dynamod::base
