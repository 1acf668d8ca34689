// Makes the files of small base models, for tests.
#pragma once

#include <string>
#include <string_view>

#include <fmt/format.h>

namespace dynamod::adapter {

// Returns a safetensors file with one tensor, whose only row is `data`.
inline std::string shard_with(std::string_view tensor, const std::string& data) {
  const std::string header =
      fmt::format(R"({{"{0}":{{"dtype":"F8_E4M3","shape":[1,{1}],"data_offsets":[0,{1}]}}}})",
                  tensor, data.size());
  return static_cast<char>(header.size()) + std::string(7, '\0') + header + data;
}

}  // namespace dynamod::adapter
