// Implements what weights::Rule::kAllButCopies adds to file_choice.h. Pure. Engines open files that
// no list can foresee, so a file is taken unless it is known to be needless or unsafe.
//
// Every list of files here is sorted by name. Errors follow the words "the source".
#pragma once

#include <set>
#include <string>
#include <vector>

#include "adapter/sources/source.h"

namespace dynamod::adapter {

using SourceFiles = std::vector<SourceFile>;

// Hides the weights of Transformers if the patterns ask for Mistral's, and not for both.
[[nodiscard]] SourceFiles with_wanted_layout(SourceFiles listed,
                                             const std::vector<std::string>& include);

// Adds the rest of `listed` to the files of choose_files().
[[nodiscard]] SourceFiles add_further_files(const SourceFiles& listed, const SourceFiles& chosen);

// Returns the files of a source that has only a tokenizer or a config to offer, and otherwise none.
[[nodiscard]] SourceFiles files_without_weights(const SourceFiles& listed);

// Fails if the model has a layer that is not among the chosen files. vLLM would skip it silently.
[[nodiscard]] Result<> check_layers(const SourceFiles& listed, const SourceFiles& chosen);

[[nodiscard]] SourceFiles files_outside(const SourceFiles& all, const SourceFiles& some);
// Returns whether a file has weights of any format.
[[nodiscard]] bool is_weights_name(std::string_view name);
// Returns at most weights::kLeftOutMax printable names, with one pattern for each set of shards.
[[nodiscard]] std::vector<std::string> summarize_names(const SourceFiles& files);

}  // namespace dynamod::adapter
