// Recognises the DynamoModels that a gateway creates for the adapters under --adapters-from.
#pragma once

#include <string_view>

#include "kube/metadata.h"

namespace dynamod::kinds {

// Its value is "true". Such a model has kUsedAtAnnotation too, but no publisher. Without the label
// it is a declared model.
inline constexpr std::string_view kFromFolderLabel = "dynamod.dev/from-folder";

[[nodiscard]] inline bool is_folder_model(const kube::ObjectMeta& metadata) {
  return metadata.label(kFromFolderLabel) == "true";
}

}  // namespace dynamod::kinds
