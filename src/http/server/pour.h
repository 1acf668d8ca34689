// Bodies into a consumer that takes bytes where they arrive: no copy, and one turn of the loop for
// many pieces. For what is large; all else reads a Body by its pieces.
#pragma once

#include <functional>
#include <string_view>

#include "http/message.h"

namespace dynamod::http {

// An Error ends the body with it.
using Taker = std::function<Result<>(std::string_view bytes)>;

// A body that can.
class PouringBody : public Body {
 public:
  [[nodiscard]] virtual Async<> pour(Taker take) = 0;
};

// Gives `take` all that is left of any body. May be cancelled and called again: nothing is lost.
// `body` outlives the call.
[[nodiscard]] Async<> pour(Body* body, Taker take);

}  // namespace dynamod::http
