// Decides how far the links and redirects of an adapter under a folder may lead, so that they give
// no tenant an adapter that its key does not cover. Pure.
//
// The reach of a model is the length of the start of its name that all those targets share. For
// "acme/sales/latest", it is that of "acme/" if they may be anywhere in the folder, that of
// "acme/sales/" if they stay in that directory, and that of the whole name if they stay in the
// adapter's own. So a greater reach is a narrower one. The model's `within` states it, and agents
// enforce that on each read. A tenant may use the model if ModelAccess::allows_reach() holds.
//
// If a tenant needs a narrower reach, the model gets it once its accepted files have been listed
// under that reach.
#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "gateway/tenants/client_keys.h"
#include "kinds/model/folder.h"

namespace dynamod::gateway {

// Returns the reach of a folder's model. It is 0 if `within` does not fit the name and the URI.
[[nodiscard]] std::size_t reach_of(std::string_view name, std::string_view uri,
                                   std::span<const std::string> within);

// Returns the prefix for `within` that gives the adapter `name` this reach.
[[nodiscard]] std::string prefix_with_reach(const kinds::Folder& folder, std::string_view name,
                                            std::size_t reach);

// Returns the reaches under which to list `name` for `asking`, which may be null. The last is the
// widest that it may use. Before it come the narrower ones of the other tenants that may use the
// name, so that a new model suits as many of them as its links permit.
[[nodiscard]] std::vector<std::size_t> reaches_to_try(const kinds::Folder& folder,
                                                      std::string_view name, const Tenant* asking,
                                                      std::span<const TenantPtr> tenants);

}  // namespace dynamod::gateway
