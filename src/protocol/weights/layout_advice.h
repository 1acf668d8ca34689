// vLLM chooses Mistral's tokenizer by the presence of Mistral's weights, so leaving those out can
// change a prompt. The engine still starts, as it did in release 0.3.0, so this is only advice.
#pragma once

#include <algorithm>
#include <string>
#include <vector>

#include "protocol/weights/selection.h"

namespace dynamod::weights {

// Returns "" unless Mistral's layout is among Selection::left_out.
[[nodiscard]] inline std::string layout_advice(const std::vector<std::string>& left_out) {
  if (std::ranges::count(left_out, Layout::kMistral, layout_of) == 0) return "";
  return "vLLM would prefer Mistral's layout, with its tokenizer and chat format: for those, "
         "create "
         R"(the object with spec.source.include ["consolidated*"])";
}

}  // namespace dynamod::weights
