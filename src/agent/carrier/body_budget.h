// Reads the body of a carried request into memory, within a budget that all requests share.
#pragma once

#include <cstddef>
#include <expected>
#include <memory>
#include <string>

#include "http/message.h"
#include "protocol/inference/api_error.h"

namespace dynamod::agent {

// This much of each body is not charged, so that large requests cannot lock out ordinary ones.
// The server's limit on connections bounds the sum.
inline constexpr std::size_t kUnchargedBodyBytes = std::size_t{32} << 10;

struct BodyBudget {
  std::size_t free_bytes = 0;
};

// Returns its bytes to the budget when it is destroyed.
class BodyCharge {
 public:
  // `budget` outlives the charge.
  explicit BodyCharge(BodyBudget& budget) : budget_(budget) {}

  BodyCharge(const BodyCharge&) = delete;
  BodyCharge& operator=(const BodyCharge&) = delete;

  ~BodyCharge() { budget_.free_bytes += bytes_; }

  // Returns false, and changes nothing, if the budget cannot cover a body of this size.
  [[nodiscard]] bool grow_to(std::size_t body_bytes);

 private:
  BodyBudget& budget_;
  std::size_t bytes_ = 0;
};

// Bytes are charged as they arrive, so a slow client holds no more than it has sent. Errors: 413
// over inference::kRequestBytesMax, 429 when the budget is used up, 400 or 408 for a broken body.
// `charge` outlives the call.
[[nodiscard]] Task<std::expected<std::string, inference::ApiError>> read_charged_body(
    std::unique_ptr<http::Body> body, BodyCharge& charge);

}  // namespace dynamod::agent
