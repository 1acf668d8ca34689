// Chooses which of a source's files make up a base model. The choice does not depend on the engine,
// so a DynamoModel has the same digest on every worker. Pure.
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

// Returns the names to try on a source that cannot list its files: the usual ones, starting with
// config.json, and the `include` patterns that are plain file names.
[[nodiscard]] std::vector<std::string> guess_files(const std::vector<std::string>& include,
                                                   weights::Rule rule);

// Returns the index file that names the weights' shards, or nothing if the weights have no index.
[[nodiscard]] std::optional<SourceFile> find_index(const std::vector<SourceFile>& listed);

// Applies weights::Rule::kKnownFiles, and sorts the files by name. `shards` are those of
// find_index(), if it has found one. The message of an error follows the words "the source".
[[nodiscard]] Result<std::vector<SourceFile>> choose_files(std::vector<SourceFile> listed,
                                                           const std::set<std::string>& shards,
                                                           const std::vector<std::string>& include);

// Checks the limits of protocol/weights/orders.h, and that no name is both a file and a directory.
// `files` must be sorted by name. An error's message follows the words "the source".
[[nodiscard]] Result<> check_model_files(const std::vector<SourceFile>& files);

}  // namespace dynamod::adapter
