// encoding/json's scanner, state by state, as far as its errors go. Only read when something is
// wrong, so it need not be fast.
#include "kube/wire/go_json_error.h"

#include <cstdint>

#include <fmt/format.h>

#include "base/text/ascii.h"
#include "kube/wire/go_text.h"

namespace dynamod::kube {

namespace {

constexpr std::size_t kDepthMax = 10'000;

bool is_space(char c) {
  return c == ' ' || c == '\t' || c == '\r' || c == '\n';
}

bool is_hex(char c) {
  return is_digit(c) || (c >= 'a' && c <= 'f') || (c >= 'A' && c <= 'F');
}

class Scanner {
 public:
  explicit Scanner(std::string_view text) : text_(text) {}

  std::string run() {
    while (problem_.empty()) {
      while (at_ < text_.size() && is_space(text_[at_])) ++at_;
      if (at_ == text_.size()) return next_ == Next::kEnd ? "" : std::string(kUnfinished);
      step(text_[at_]);
    }
    return problem_;
  }

 private:
  enum class Next : std::uint8_t { kValue, kValueOrEnd, kKey, kKeyOrEnd, kColon, kComma, kEnd };

  static constexpr std::string_view kUnfinished = "unexpected end of JSON input";

  void step(char c) {
    switch (next_) {
      case Next::kValueOrEnd:
        if (c == ']') return close();
        [[fallthrough]];
      case Next::kValue:
        return value(c);
      case Next::kKeyOrEnd:
        if (c == '}') return close();
        [[fallthrough]];
      case Next::kKey:
        if (c != '"') return refuse("looking for beginning of object key string");
        string();
        next_ = Next::kColon;
        return;
      case Next::kColon:
        if (c != ':') return refuse("after object key");
        ++at_;
        next_ = Next::kValue;
        return;
      case Next::kComma:
        return after_element(c);
      case Next::kEnd:
        return refuse("after top-level value");
    }
  }

  void after_element(char c) {
    const bool in_object = open_.back() == '{';
    if (c == (in_object ? '}' : ']')) return close();
    if (c != ',') return refuse(in_object ? "after object key:value pair" : "after array element");
    ++at_;
    next_ = in_object ? Next::kKey : Next::kValue;
  }

  void value(char c) {
    if (c == '{' || c == '[') {
      if (open_.size() == kDepthMax) {
        problem_ = "exceeded max depth";
        return;
      }
      open_ += c;
      ++at_;
      next_ = c == '{' ? Next::kKeyOrEnd : Next::kValueOrEnd;
      return;
    }
    if (c == '"')
      string();
    else if (c == '-' || is_digit(c))
      number();
    else if (c == 't' || c == 'f' || c == 'n')
      literal(c == 't' ? "true" : c == 'f' ? "false" : "null");
    else
      return refuse("looking for beginning of value");
    ended();
  }

  void close() {
    open_.pop_back();
    ++at_;
    ended();
  }

  void ended() { next_ = open_.empty() ? Next::kEnd : Next::kComma; }

  // The character here is wrong. Behind the last one Go sees a space.
  void refuse(std::string_view context) {
    const char c = at_ < text_.size() ? text_[at_] : ' ';
    std::string shown = go_quote(std::string_view(&c, 1));
    shown = shown.substr(1, shown.size() - 2);
    if (c == '\'') shown = "\\'";
    if (c == '"') shown = "\"";
    // Go reads a byte as a code point.
    if (static_cast<unsigned char>(c) >= 0x80)
      shown = fmt::format("{}{}", c & 0x40 ? '\xC3' : '\xC2', static_cast<char>(c & 0xBF));
    problem_ = fmt::format("invalid character '{}' {}", shown, context);
  }

  [[nodiscard]] bool here(auto wanted) const { return at_ < text_.size() && wanted(text_[at_]); }

  void string() {
    for (++at_; at_ < text_.size() && text_[at_] != '"'; ++at_) {
      if (static_cast<unsigned char>(text_[at_]) < ' ') return refuse("in string literal");
      if (text_[at_] != '\\') continue;
      ++at_;
      if (here([](char c) { return c == 'u'; })) {
        for (int digit = 0; digit < 4; ++digit) {
          ++at_;
          if (!here(is_hex)) return refuse("in \\u hexadecimal character escape");
        }
      } else if (at_ >= text_.size() || !std::string_view("bfnrt\\/\"").contains(text_[at_])) {
        return refuse("in string escape code");
      }
    }
    if (at_ >= text_.size())
      problem_ = kUnfinished;
    else
      ++at_;
  }

  void digits() {
    while (here(is_digit)) ++at_;
  }

  void number() {
    if (text_[at_] == '-') ++at_;
    if (!here(is_digit)) return refuse("in numeric literal");
    if (text_[at_] == '0')
      ++at_;
    else
      digits();
    if (here([](char c) { return c == '.'; })) {
      ++at_;
      if (!here(is_digit)) return refuse("after decimal point in numeric literal");
      digits();
    }
    if (!here([](char c) { return c == 'e' || c == 'E'; })) return;
    ++at_;
    if (here([](char c) { return c == '+' || c == '-'; })) ++at_;
    if (!here(is_digit)) return refuse("in exponent of numeric literal");
    digits();
  }

  void literal(std::string_view word) {
    for (const char wanted : word) {
      if (at_ >= text_.size() || text_[at_] != wanted)
        return refuse(fmt::format("in literal {} (expecting '{}')", word, wanted));
      ++at_;
    }
  }

  std::string_view text_;
  std::size_t at_ = 0;
  Next next_ = Next::kValue;
  std::string open_;  // the brackets around this place
  std::string problem_;
};

}  // namespace

std::string go_json_error(std::string_view text) {
  return Scanner(text).run();
}

}  // namespace dynamod::kube
