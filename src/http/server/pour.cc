// The way of every other body: piece by piece.
#include "http/server/pour.h"

#include <utility>

namespace dynamod::http {

namespace {

Async<> pour_pieces(Body* body, Taker take) {
  for (;;) {
    CO_TRY(const auto piece, co_await body->next());
    if (!piece) co_return Result<>();
    CO_CHECK(take(*piece));
  }
}

}  // namespace

Async<> pour(Body* body, Taker take) {
  auto* const pouring = dynamic_cast<PouringBody*>(body);
  return pouring ? pouring->pour(std::move(take)) : pour_pieces(body, std::move(take));
}

}  // namespace dynamod::http
