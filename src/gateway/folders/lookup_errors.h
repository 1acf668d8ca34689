// The errors of requests for names under a folder. Pure.
#pragma once

#include <string>
#include <string_view>

#include "protocol/inference/api_error.h"

namespace dynamod::gateway {

// Returns the error for an adapter that cannot be used for `reason`, which is one of a model's
// status: 404 if it is missing, 503 if its store is down, and otherwise 502. The client sees
// `message` only if the files are at fault, because others describe the store.
[[nodiscard]] inference::ApiError unusable_folder(std::string_view name, std::string_view reason,
                                                  std::string_view message);

// Returns `text` with the client's name in place of the adapter's location.
[[nodiscard]] std::string without_location(std::string text, std::string_view uri,
                                           std::string_view name);

[[nodiscard]] inference::ApiError too_many_lookups();
[[nodiscard]] inference::ApiError folder_lacks_base();
// `cause` completes "The adapter ... cannot be served, because ...".
[[nodiscard]] inference::ApiError folder_misconfigured(std::string_view name,
                                                       std::string_view cause);

}  // namespace dynamod::gateway
