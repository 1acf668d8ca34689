// Bodies into a consumer that takes bytes where they arrive: no copy, and no coroutine resumes for
// a piece. For what is large or has many pieces; all else reads a Body by its pieces.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "http/message.h"

namespace dynamod::http {

// So many pieces at the start of a body are never gathered. In the Responses API, four events
// come before the first token.
inline constexpr unsigned kUrgentPieces = 5;

enum class Flow : std::uint8_t { kGoOn, kPause };

// An Error ends the body with it. It gets no empty piece, and must not destroy the body.
using Taker = std::function<Result<Flow>(std::string_view bytes)>;

// A body that can pass its bytes to a Taker as they arrive.
class PouringBody : public Body {
 public:
  [[nodiscard]] virtual Async<bool> pour(Taker take) = 0;
  // Returns the next piece, which it reads with pour().
  [[nodiscard]] Async<std::optional<std::string>> next() override;

  // Whether its first bytes have arrived, so that a head can go out together with them.
  [[nodiscard]] virtual bool has_begun() const { return false; }
};

// Gives `take` what is left of any body. Returns false as soon as `take` pauses, and true at the
// end. May be called again, also after a cancellation: nothing is lost. `body` outlives the call.
[[nodiscard]] Async<bool> pour(Body* body, Taker take);

// Empties a buffer that is used for each piece. It keeps its memory unless the piece was large.
void recycle(std::string& buffer);

}  // namespace dynamod::http
