#include "gateway/folders/lookup_errors.h"

#include <chrono>
#include <cstddef>
#include <optional>

#include <fmt/format.h>

#include "gateway/requests/errors.h"
#include "kinds/model/reasons.h"

namespace dynamod::gateway {

ApiError unusable_folder(std::string_view name, std::string_view reason, std::string_view message) {
  if (reason == kinds::Reason::kSourceNotFound) return unknown_model(name, std::nullopt);
  const kinds::ReasonTraits& traits = kinds::find_reason(reason);
  const bool shows_message = traits.link == kinds::Link::kAdapter && !message.empty();
  ApiError error{.status = 502,
                 .code = std::string(reason),
                 .message = fmt::format("The adapter {} cannot be loaded: {}: {}", in_quotes(name),
                                        reason, shows_message ? message : traits.cause)};
  if (reason == kinds::Reason::kSourceUnavailable) {
    error.status = 503;
    error.retry_after = std::chrono::seconds(2);
  } else if (traits.outlook == kinds::Outlook::kNeedsChange &&
             traits.link != kinds::Link::kAdapter) {
    // Bad files may be a copy that is still running.
    error.retry = inference::Retry::kNever;
  }
  return error;
}

std::string without_location(std::string text, std::string_view uri, std::string_view name) {
  const std::string_view path = uri.starts_with("file://") ? uri.substr(uri.find("///") + 2) : uri;
  for (const std::string_view location : {uri, path}) {
    for (std::size_t at = text.find(location); !location.empty() && at != std::string::npos;
         at = text.find(location, at + name.size())) {
      text.replace(at, location.size(), name);
    }
  }
  return text;
}

ApiError too_many_lookups() {
  return {.status = 429,
          .code = "too_many_unknown_models",
          .message =
              "Too many requests have named models that do not exist, so this name was not "
              "looked up. Check the names, and try again.",
          .retry_after = std::chrono::seconds(1)};
}

ApiError folder_lacks_base() {
  return {.status = 503,
          .code = "model_not_ready",
          .message = "The gateway knows no base model yet. Try again.",
          .retry_after = std::chrono::seconds(1)};
}

ApiError folder_misconfigured(std::string_view name, std::string_view cause) {
  return {.status = 502,
          .code = "folder_misconfigured",
          .message =
              fmt::format("The adapter {} cannot be served, because {}.", in_quotes(name), cause),
          .retry = inference::Retry::kNever};
}

}  // namespace dynamod::gateway
