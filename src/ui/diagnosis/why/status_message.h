// Reads details from a message in a model's status, where the status has no field for them. They
// only choose between pieces of advice, and each has a general fallback.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "protocol/lora/reason.h"

namespace dynamod::diagnosis {

struct StatusMessage {
  std::string_view text;

  [[nodiscard]] bool reports_download_speed() const;
  [[nodiscard]] bool blames_network() const;
  // A load on demand states no cause.
  [[nodiscard]] lora::Cause cause() const;
  [[nodiscard]] bool names_graph(const std::string& name) const;
  [[nodiscard]] bool names_pod(const std::string& name) const;
  [[nodiscard]] std::optional<unsigned> adapter_rank() const;
  // Up to the first colon, where the message of UpdateFailed has the failure's reason.
  [[nodiscard]] std::string_view leading_reason() const;
  // A reason about the source, in a quoted error of a worker; "" if there is none.
  [[nodiscard]] std::string_view quoted_source_reason() const;
};

}  // namespace dynamod::diagnosis
