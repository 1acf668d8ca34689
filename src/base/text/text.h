// A text that its copies share: for what a great many objects say alike.
#pragma once

#include <compare>
#include <concepts>
#include <string>
#include <string_view>
#include <utility>

namespace dynamod::base {

// Immutable. As large as a pointer; "" has no memory of its own. Copies may be used on any threads.
class Text {
 public:
  Text() = default;

  template <std::convertible_to<std::string_view> T>
    requires(!std::same_as<T, Text>)
  Text(const T& text) : shared_(make(text)) {}

  Text(const Text& other) : shared_(keep(other.shared_)) {}

  Text(Text&& other) noexcept : shared_(std::exchange(other.shared_, nullptr)) {}

  Text& operator=(Text other) noexcept {
    std::swap(shared_, other.shared_);
    return *this;
  }

  ~Text() { release(shared_); }

  [[nodiscard]] std::string_view view() const;

  [[nodiscard]] std::string str() const { return std::string(view()); }

  operator std::string_view() const { return view(); }

  [[nodiscard]] bool empty() const { return shared_ == nullptr; }

  friend bool operator==(const Text& a, const Text& b) {
    return a.shared_ == b.shared_ || a.view() == b.view();
  }

  friend std::strong_ordering operator<=>(const Text& a, const Text& b) {
    return a.view() <=> b.view();
  }

  template <std::convertible_to<std::string_view> T>
    requires(!std::same_as<T, Text>)
  friend bool operator==(const Text& a, const T& b) {
    return a.view() == std::string_view(b);
  }

  template <std::convertible_to<std::string_view> T>
    requires(!std::same_as<T, Text>)
  friend std::strong_ordering operator<=>(const Text& a, const T& b) {
    return a.view() <=> std::string_view(b);
  }

 private:
  struct Shared;

  static Shared* make(std::string_view text);
  static Shared* keep(Shared* shared) noexcept;
  static void release(Shared* shared) noexcept;

  Shared* shared_ = nullptr;  // null for ""
};

}  // namespace dynamod::base
