#include "http/body/memory_budget.h"

#include <algorithm>
#include <functional>
#include <utility>

namespace dynamod::http {

namespace {

constexpr std::size_t kHeldPerFreeMax = 7;

bool leaves_room(std::size_t held, std::size_t used, std::size_t limit) {
  return held <= kHeldPerFreeMax * (limit - std::min(used, limit));
}

double ratio(std::size_t used, std::size_t limit) {
  return static_cast<double>(used) / static_cast<double>(std::max<std::size_t>(limit, 1));
}

}  // namespace

Reservation::Reservation(Reservation&& other) noexcept
    : budget_(other.budget_),
      bytes_(std::exchange(other.bytes_, 0)),
      owner_(other.owner_),
      use_(other.use_) {}

Reservation& Reservation::operator=(Reservation&& other) noexcept {
  shrink_to(0);
  budget_ = other.budget_;
  bytes_ = std::exchange(other.bytes_, 0);
  owner_ = other.owner_;
  use_ = other.use_;
  return *this;
}

void Reservation::shrink_to(std::size_t bytes) {
  if (bytes >= bytes_) return;
  budget_->all_.remove(use_, bytes_ - bytes);
  budget_->owners_[owner_].remove(use_, bytes_ - bytes);
  bytes_ = bytes;
}

bool Reservation::assign_to(std::string_view owner) {
  if (bytes_ == 0) return true;
  const std::size_t slot = MemoryBudget::slot_of(owner);
  budget_->owners_[owner_].remove(use_, bytes_);
  const bool is_within_share = budget_->is_within_share(slot);
  owner_ = static_cast<std::uint16_t>(slot);
  budget_->owners_[owner_].add(use_, bytes_);
  return is_within_share;
}

double Reservation::pressure() const {
  if (bytes_ == 0) return 0;
  const std::size_t use = std::to_underlying(use_);
  return std::max(ratio(budget_->all_.by_use[use], budget_->limits_[use]),
                  ratio(budget_->all_.total, budget_->total_limit_));
}

void MemoryBudget::Account::add(MemoryUse use, std::size_t bytes) {
  total += bytes;
  by_use[std::to_underlying(use)] += bytes;
}

void MemoryBudget::Account::remove(MemoryUse use, std::size_t bytes) {
  total -= bytes;
  by_use[std::to_underlying(use)] -= bytes;
}

MemoryBudget::MemoryBudget(const MemoryLimits& limits)
    : total_limit_(limits.total_bytes),
      request_bytes_(limits.request_bytes),
      limits_{limits.requests * limits.request_bytes, limits.total_bytes,
              std::max(limits.body_bytes / 4, limits.prompt_bytes),
              limits.body_bytes - (limits.body_bytes / 4)} {}

std::optional<Reservation> MemoryBudget::try_admit_request(std::string_view owner) {
  constexpr MemoryUse kUse = MemoryUse::kRequest;
  const std::size_t slot = slot_of(owner);
  if (!is_within_share(slot)) return std::nullopt;
  return reserve_within(limits_[std::to_underlying(kUse)], kUse, request_bytes_, slot);
}

std::optional<Reservation> MemoryBudget::try_reserve(std::size_t body_bytes,
                                                     std::string_view owner) {
  const MemoryUse use = body_class(body_bytes);
  return reserve_within(limits_[std::to_underlying(use)], use, body_bytes, slot_of(owner));
}

std::optional<Reservation> MemoryBudget::try_overdraw(std::size_t body_bytes,
                                                      std::string_view owner) {
  const MemoryUse use = body_class(body_bytes);
  const std::size_t limit = limits_[std::to_underlying(use)];
  const std::size_t slot = slot_of(owner);
  if (slot == 0 || owners_[slot].by_use[std::to_underlying(use)] >= limit / 8) return std::nullopt;
  return reserve_within(limit + (limit / 2), use, body_bytes, slot);
}

std::size_t MemoryBudget::used_by_bodies() const {
  std::size_t bytes = 0;
  for (std::size_t use = std::to_underlying(MemoryUse::kSmallBody); use < kUses; ++use)
    bytes += all_.by_use[use];
  return bytes;
}

std::size_t MemoryBudget::slot_of(std::string_view owner) {
  return owner.empty() ? 0 : 1 + (std::hash<std::string_view>()(owner) % (kOwnerSlots - 1));
}

bool MemoryBudget::is_within_share(std::size_t owner) const {
  constexpr std::size_t kRequests = std::to_underlying(MemoryUse::kRequest);
  const Account& own = owners_[owner];
  return owner == 0 ||
         (leaves_room(own.total, all_.total, total_limit_) &&
          leaves_room(own.by_use[kRequests], all_.by_use[kRequests], limits_[kRequests]));
}

std::optional<Reservation> MemoryBudget::reserve_within(std::size_t limit, MemoryUse use,
                                                        std::size_t bytes, std::size_t owner) {
  std::atomic<std::size_t>& used = all_.by_use[std::to_underlying(use)];
  std::size_t before = used;
  while (before == 0 || (before + bytes <= limit && all_.total + bytes <= total_limit_)) {
    if (!used.compare_exchange_weak(before, before + bytes)) continue;
    all_.total += bytes;
    owners_[owner].add(use, bytes);
    return Reservation(*this, use, owner, bytes);
  }
  return std::nullopt;
}

}  // namespace dynamod::http
