// One atomic count for each class, and one for each owner in it.
#include "http/body/body_budget.h"

#include <functional>
#include <utility>

namespace dynamod::http {

Reservation::Reservation(Reservation&& other) noexcept
    : used_(other.used_), owned_(other.owned_), bytes_(std::exchange(other.bytes_, 0)) {}

Reservation& Reservation::operator=(Reservation&& other) noexcept {
  shrink_to(0);
  used_ = other.used_;
  owned_ = other.owned_;
  bytes_ = std::exchange(other.bytes_, 0);
  return *this;
}

void Reservation::shrink_to(std::size_t bytes) {
  if (bytes >= bytes_) return;
  *used_ -= bytes_ - bytes;
  *owned_ -= bytes_ - bytes;
  bytes_ = bytes;
}

std::optional<Reservation> BodyBudget::try_reserve(std::size_t bytes, std::string_view owner) {
  return reserve_within(limits_[std::to_underlying(body_class(bytes))], bytes, owner);
}

std::optional<Reservation> BodyBudget::try_overdraw(std::size_t bytes, std::string_view owner) {
  const std::size_t index = std::to_underlying(body_class(bytes));
  const std::size_t limit = limits_[index];
  if (owner.empty() || owned_by(owner, index) >= limit / 8) return std::nullopt;
  return reserve_within(limit + (limit / 2), bytes, owner);
}

std::atomic<std::size_t>& BodyBudget::owned_by(std::string_view owner, std::size_t index) {
  return owned_[index][std::hash<std::string_view>()(owner) % kOwnerSlots];
}

std::optional<Reservation> BodyBudget::reserve_within(std::size_t limit, std::size_t bytes,
                                                      std::string_view owner) {
  const std::size_t index = std::to_underlying(body_class(bytes));
  std::atomic<std::size_t>& used = used_[index];
  std::size_t before = used;
  while (before == 0 || before + bytes <= limit) {
    if (!used.compare_exchange_weak(before, before + bytes)) continue;
    std::atomic<std::size_t>& owned = owned_by(owner, index);
    owned += bytes;
    return Reservation(used, owned, bytes);
  }
  return std::nullopt;
}

}  // namespace dynamod::http
