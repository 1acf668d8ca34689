// Which files of a source are a base model. Pure. The choice depends on no engine, so that one
// object has one digest.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "adapter/sources/source.h"
#include "protocol/weights/selection.h"

namespace dynamod::adapter {

inline constexpr std::string_view kModelConfigFile = "config.json";
inline constexpr std::string_view kMistralConfigFile = "params.json";

// Whether a base model may have a file of this relative path. Such a path stays inside its
// directory, needs no escaping in a URL, is no pickle, and is none of the cache's own.
[[nodiscard]] bool is_model_file_name(std::string_view name);
[[nodiscard]] bool is_pickle_name(std::string_view name);
// Whether a file is chosen without a pattern, apart from the weights: a config, a tokenizer's file,
// a template, or Python code.
[[nodiscard]] bool is_companion_file(std::string_view name);

// For a source that cannot list: the usual names, config.json first, and the patterns that name
// one file.
[[nodiscard]] std::vector<std::string> guess_files(const std::vector<std::string>& include,
                                                   weights::Rule rule);

// The index whose shards are the weights; nothing if they are in plain files.
[[nodiscard]] std::optional<SourceFile> find_index(const std::vector<SourceFile>& listed);

// Applies weights::Rule::kKnownFiles, and sorts the files by name. `shards` are those of
// find_index(), if it has found one. The message of an error follows the words "the source".
[[nodiscard]] Result<std::vector<SourceFile>> choose_files(std::vector<SourceFile> listed,
                                                           const std::set<std::string>& shards,
                                                           const std::vector<std::string>& include);

// The limits of protocol/weights/orders.h, and that no file is another's directory. `files` are
// sorted by name. Errors as above.
[[nodiscard]] Result<> check_model_files(const std::vector<SourceFile>& files);

}  // namespace dynamod::adapter
