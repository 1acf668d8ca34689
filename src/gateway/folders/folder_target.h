// Makes a name under a folder the target of a request before its DynamoModel exists.
//
// That target is a placeholder (Model::is_placeholder()): a model of the folder's base model that
// is not accepted. So the request is counted, limited and held like any other, and the attempt loop
// has the name looked up (source_lookups.h) until the router knows it.
#pragma once

#include <expected>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "gateway/shared_state.h"
#include "kinds/model/folder.h"
#include "protocol/inference/api_error.h"

namespace dynamod::gateway {

// An adapter that may be under a folder.
struct FolderAdapter {
  std::string name = {};
  std::string uri = {};
  std::string within = {};  // It is the folder's URI, until a lookup narrows it.
  BasePtr base = nullptr;

  // Returns the name of its DynamoModel, which all gateways with the same flag agree on.
  [[nodiscard]] std::string object() const;
};

// Returns the only base model, or else the one with the longest name that the folder's name prefix
// starts with, or null.
[[nodiscard]] BasePtr base_of_folder(const kinds::Folder& folder, std::span<const BasePtr> bases);

// Returns nothing unless `name` is a valid name under a folder. The base model may be null.
[[nodiscard]] std::optional<FolderAdapter> find_adapter(const SharedState& shared,
                                                        std::string_view name);

// Returns true for a placeholder, and for a model whose first files have failed or whose source is
// gone, because files may have been completed, corrected or restored since.
[[nodiscard]] bool needs_lookup(const GatewayOptions& options, const Target& target);

// Returns true if the tenant may use the name, but the model's links may lead to adapters that it
// may not use. See folder_reach.h.
[[nodiscard]] bool reaches_too_far(const Tenant* tenant, const Target& target);

// Works like find_allowed(), but returns a placeholder for a name under a folder that is unknown or
// reaches too far, if the tenant may use the model that would be created. It reads nothing.
[[nodiscard]] std::expected<Target, inference::ApiError> find_or_placeholder(
    const SharedState& shared, const Tenant* tenant, std::string_view name);

}  // namespace dynamod::gateway
