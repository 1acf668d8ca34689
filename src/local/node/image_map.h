// Images are not pulled: a mapping says which environment of this machine stands for an image. What
// has none runs its command on the machine as it is.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "base/system/files.h"

namespace dynamod::node {

struct ImageMapping {
  std::string pattern = {};            // "nvcr.io/nvidia/*": * stands for any text
  std::string virtualenv = {};         // its bin comes first in PATH; VIRTUAL_ENV is set
  std::vector<std::string> path = {};  // further folders of PATH, before the machine's
  std::map<std::string, std::string> variables = {};
  // What the image has at a path, and where this machine has it.
  std::map<std::string, std::string> folders = {};
  std::vector<std::string> entrypoint = {};  // what the image runs when the container says nothing
  // If set, the mapping applies only while this file exists, and `install_command` creates it.
  std::string required_file = {};
  std::string install_command = {};
};

// Of a YAML or JSON document:
//   images:
//   - pattern: "*/vllm-runtime:*"
//     virtualenv: /opt/dynamo
//     env: {HF_HOME: /data/hf}
// Errors name the field.
[[nodiscard]] Result<std::vector<ImageMapping>> read_image_map(std::string_view text);

// The first whose pattern is the image, or null.
[[nodiscard]] const ImageMapping* find_mapping(const std::vector<ImageMapping>& mappings,
                                               std::string_view image);

// The same among those whose required file exists.
[[nodiscard]] const ImageMapping* find_mapping(const std::vector<ImageMapping>& mappings,
                                               std::string_view image, const Files& files);

// What the image itself would give: PATH, HOME and the mapping's variables. `machine` are the
// node's own variables; only what programs need to find their files and GPUs is taken from them.
[[nodiscard]] std::map<std::string, std::string> image_variables(
    const ImageMapping* mapping, const std::map<std::string, std::string>& machine);

}  // namespace dynamod::node
