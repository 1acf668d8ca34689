// One line of a watch.
#pragma once

#include <cstdint>
#include <string_view>

#include "base/document/json.h"

namespace dynamod::kube {

struct WatchEvent {
  enum class Type : std::uint8_t {
    kAdded,
    kModified,
    kDeleted,
    kBookmark,  // the object has only metadata.resourceVersion
    kError,     // the object is a Status: see status_error in api_error.h
  };

  Type type = Type::kError;
  json::value object = {};
};

// Error kInternal for a line that is no watch event.
[[nodiscard]] Result<WatchEvent> parse_watch_event(std::string_view line);

}  // namespace dynamod::kube
