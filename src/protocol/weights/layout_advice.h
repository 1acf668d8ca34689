// vLLM chooses Mistral's tokenizer by the presence of Mistral's weights, so leaving those out can
// change a prompt. unmet_need() prevents that for the newest rule. Pins of the older one get
// advice.
#pragma once

#include <algorithm>
#include <string>

#include "protocol/weights/selection.h"

namespace dynamod::weights {

// Returns "" unless the older rule has left out Mistral's layout.
[[nodiscard]] inline std::string layout_advice(const Selection& selection) {
  if (selection.rule != Rule::kKnownFiles ||
      std::ranges::count(selection.left_out, Layout::kMistral, layout_of) == 0)
    return "";
  return "Mistral's consolidated weights are left out, so vLLM needs --tokenizer-mode mistral to "
         "use Mistral's tokenizer and chat format";
}

}  // namespace dynamod::weights
