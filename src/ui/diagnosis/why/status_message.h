// What a message in a model's status says beyond its reason. The status has no field for these
// details, and an operator of any release may have written it. They only choose between pieces of
// advice, and each has a general fallback.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace dynamod::diagnosis {

enum class SecretTrouble : std::uint8_t {
  kNone,        // the source has refused its credentials
  kMissing,     // or it lacks the label
  kUnreadable,  // the agent has no permission
  kUnusable,    // its keys or prefixes do not fit
};

struct StatusMessage {
  std::string_view text;

  [[nodiscard]] bool reports_download_speed() const;
  [[nodiscard]] bool blames_cache() const;
  [[nodiscard]] bool blames_network() const;
  // An administrator's rule, and not the source, has denied it.
  [[nodiscard]] bool blames_rule() const;
  [[nodiscard]] bool names_graph(const std::string& name) const;
  [[nodiscard]] SecretTrouble trouble_with_secret(const std::string& name) const;
  [[nodiscard]] std::optional<unsigned> adapter_rank() const;
  // Up to the first colon, where the message of UpdateFailed has the failure's reason.
  [[nodiscard]] std::string_view leading_reason() const;
  // A reason about the source, in a quoted error of a worker; "" if there is none.
  [[nodiscard]] std::string_view quoted_source_reason() const;
};

}  // namespace dynamod::diagnosis
