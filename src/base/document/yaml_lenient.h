// YAML as kubectl reads a manifest, which differs from decode_yaml_stream in one point: a key may
// occur twice. Implemented in yaml.cc.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/document/yaml.h"

namespace dynamod::base {

struct LenientYaml {
  std::vector<json::value> documents = {};
  // One entry for each repeated key, whose last value was kept: `"name" on lines 3 and 7`.
  std::vector<std::string> duplicates = {};
};

[[nodiscard]] Result<LenientYaml> decode_yaml_stream_lenient(std::string_view text,
                                                             YamlLimits limits = {});

}  // namespace dynamod::base
