// Parses the values of --adapters-from, and maps a client's model name to the URI of a directory
// under such a folder. Pure.
//
// A DynamoModel that a gateway has created for a folder is recognised by is_folder_model()
// (folder_model.h), and in the gateway by Model::is_from_folder. It has no publisher.
#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace dynamod::kinds {

inline constexpr std::size_t kFoldersMax = 64;

// One value of --adapters-from.
struct Folder {
  std::string name_prefix = {};  // If it is empty, the folder covers every name.
  std::string uri = {};          // A directory is written as a file:// URI.

  // Returns the form that parse_folder() accepts.
  [[nodiscard]] std::string text() const { return name_prefix + "=" + uri; }

  friend bool operator==(const Folder&, const Folder&) = default;
};

// Parses "NAME_PREFIX=URI" or "NAME_PREFIX=/PATH". Fails with kInvalid.
[[nodiscard]] Result<Folder> parse_folder(std::string_view text);

// Parses one more value, and appends it. Also fails for a repeated prefix, and beyond kFoldersMax.
[[nodiscard]] Result<> add_folder(std::vector<Folder>& folders, std::string_view text);

// Returns the folder with the longest prefix of `name`, or null.
[[nodiscard]] const Folder* find_folder(std::span<const Folder> folders, std::string_view name);

// Returns the URI of the adapter that `name` stands for, which is always below the folder's.
// Returns nothing unless the name's rest is one or more segments of letters, digits and "-_.",
// separated by "/". A segment must not start or end with a dot.
[[nodiscard]] std::optional<std::string> adapter_uri(const Folder& folder, std::string_view name);

}  // namespace dynamod::kinds
