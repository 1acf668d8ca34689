// Reads the body of a carried request into memory, within a budget that all requests share.
#pragma once

#include <cstddef>
#include <expected>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "base/interruptible.h"
#include "base/system/clock.h"
#include "http/message.h"
#include "protocol/inference/api_error.h"

namespace dynamod::agent {

// This much of each body is not charged, so that large requests cannot lock out ordinary ones.
// The server's limit on connections bounds the sum.
inline constexpr std::size_t kUnchargedBodyBytes = std::size_t{32} << 10;

// An upload that is behind this rate loses its memory if another body needs it. It can be at most
// kUploadLeadMax ahead.
inline constexpr std::size_t kUploadBytesPerSecondMin = std::size_t{1} << 20;
inline constexpr Duration kUploadLeadMax = std::chrono::seconds(1);

class BodyCharge;

struct BodyBudget {
  using Uploads = std::multimap<SteadyTime, BodyCharge*>;

  std::size_t free_bytes = 0;
  Uploads uploads = {};  // charged bodies that wait for their client, by when they fall behind
};

// Returns its bytes to the budget when it is destroyed.
class BodyCharge {
 public:
  // `budget` and `clock` outlive the charge.
  BodyCharge(BodyBudget& budget, const Clock& clock) : budget_(budget), clock_(clock) {}

  BodyCharge(const BodyCharge&) = delete;
  BodyCharge& operator=(const BodyCharge&) = delete;

  ~BodyCharge() { release(); }

  // Returns false, and charges nothing more, if the budget cannot cover a body of this size even
  // after ending the uploads that are behind.
  [[nodiscard]] bool grow_to(std::size_t body_bytes);

  // The body's next piece, or kRateLimited if another body has taken the memory.
  [[nodiscard]] Async<std::optional<std::string>> next_piece(http::Body& body);

 private:
  Async<std::optional<std::string>> next_charged_piece(http::Body& body);
  void stop_waiting();
  void release();

  BodyBudget& budget_;
  const Clock& clock_;
  std::size_t bytes_ = 0;
  SteadyTime behind_at_;
  std::shared_ptr<Interruption> interruption_;  // null until something is charged
  std::optional<BodyBudget::Uploads::iterator> waiting_;
};

// Bytes are charged as they arrive, so a slow client holds no more than it has sent. Errors: 413
// over inference::kRequestBytesMax, 429 when the budget is used up, 400 or 408 for a broken body.
// `charge` outlives the call.
[[nodiscard]] Task<std::expected<std::string, inference::ApiError>> read_charged_body(
    std::unique_ptr<http::Body> body, BodyCharge& charge);

}  // namespace dynamod::agent
