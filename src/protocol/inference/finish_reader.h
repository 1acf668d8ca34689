// Reads why an answer has ended, as its bytes pass through. It accepts any bytes.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "protocol/inference/routes.h"

namespace dynamod::inference {

enum class FinishReason : std::uint8_t { kStop, kLength, kToolCalls, kOther, kAbort };

class FinishReader {
 public:
  explicit FinishReader(Operation operation);

  // The answer may be split anywhere.
  void put(std::string_view piece);

  // That of the last choice, unless one was aborted. Nothing for an answer without one, such as an
  // embedding.
  [[nodiscard]] std::optional<FinishReason> reason() const { return reason_; }

 private:
  std::string_view key_;  // It includes its quotes.
  std::string tail_;
  std::optional<FinishReason> reason_;
};

}  // namespace dynamod::inference
