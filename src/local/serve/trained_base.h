// Finds the base model of `dynamod serve ./output`, whose command line names only adapters.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "local/serve/adapter_search.h"

namespace dynamod::serve {

// Returns whether the first argument names local adapters, and not a base model. Blocking.
[[nodiscard]] bool names_adapters(const std::string& text, const std::string& home);

// Returns the argument BASE for the base_model_name_or_path of an adapter's config. A path in a hub
// cache becomes the repository's name. Unsloth's 4-bit copy becomes its unquantized
// one, on which such an adapter is served. Pure.
[[nodiscard]] std::string base_argument(std::string_view trained_on);

// Reads the configs of the local adapters. Error kInvalid unless they name one base model that this
// machine or the hub can have. Blocking.
[[nodiscard]] Result<std::string> trained_base(const std::vector<AdapterArgument>& arguments);

}  // namespace dynamod::serve
