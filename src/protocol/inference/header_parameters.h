// Reads a header of the form `type; name=value; name="value"`, without allocating.
#pragma once

#include <optional>
#include <string_view>

namespace dynamod::inference {

struct HeaderParameter {
  std::string_view name;
  std::string_view value;  // Its quotes are removed, but backslashes stay.
};

class HeaderParameters {
 public:
  explicit HeaderParameters(std::string_view header);

  [[nodiscard]] std::string_view type() const { return type_; }

  // Returns nothing at the end, and at a malformed parameter.
  [[nodiscard]] std::optional<HeaderParameter> next();

  // Ask after next() has returned nothing.
  [[nodiscard]] bool is_malformed() const { return !rest_.empty(); }

 private:
  std::string_view type_;
  std::string_view rest_;
};

// Whether `text` is a valid name of a header or parameter.
[[nodiscard]] bool is_header_token(std::string_view text);

}  // namespace dynamod::inference
