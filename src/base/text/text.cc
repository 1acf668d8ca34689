// The characters follow the count of those who share them, in one piece of memory.
#include "base/text/text.h"

#include <atomic>
#include <cstring>
#include <new>

namespace dynamod::base {

struct Text::Shared {
  std::atomic<std::size_t> users = 1;
  std::size_t size = 0;

  [[nodiscard]] char* characters() { return reinterpret_cast<char*>(this + 1); }
};

std::string_view Text::view() const {
  return shared_ == nullptr ? std::string_view()
                            : std::string_view(shared_->characters(), shared_->size);
}

Text::Shared* Text::make(std::string_view text) {
  if (text.empty()) return nullptr;
  auto* shared = new (::operator new(sizeof(Shared) + text.size())) Shared{.size = text.size()};
  std::memcpy(shared->characters(), text.data(), text.size());
  return shared;
}

Text::Shared* Text::keep(Shared* shared) noexcept {
  if (shared != nullptr) shared->users.fetch_add(1, std::memory_order_relaxed);
  return shared;
}

void Text::release(Shared* shared) noexcept {
  if (shared == nullptr || shared->users.fetch_sub(1, std::memory_order_acq_rel) != 1) return;
  shared->~Shared();
  ::operator delete(shared);
}

}  // namespace dynamod::base
