// The way of every other body: piece by piece.
#include "http/server/pour.h"

#include <utility>

namespace dynamod::http {

namespace {

constexpr std::size_t kRecycledBytesMax = 768;

Async<bool> pour_pieces(Body* body, Taker take) {
  for (;;) {
    CO_TRY(const auto piece, co_await body->next());
    if (!piece) co_return true;
    CO_TRY(const Flow flow, take(*piece));
    if (flow == Flow::kPause) co_return false;
  }
}

}  // namespace

Async<std::optional<std::string>> PouringBody::next() {
  std::optional<std::string> piece;
  Taker take_one = [&piece](std::string_view bytes) {
    piece.emplace(bytes);
    return Flow::kPause;
  };
  CO_CHECK(co_await pour(std::move(take_one)));
  co_return piece;
}

Async<bool> pour(Body* body, Taker take) {
  auto* const pouring = dynamic_cast<PouringBody*>(body);
  return pouring ? pouring->pour(std::move(take)) : pour_pieces(body, std::move(take));
}

void recycle(std::string& buffer) {
  buffer.clear();
  if (buffer.capacity() > kRecycledBytesMax) buffer.shrink_to_fit();
}

}  // namespace dynamod::http
