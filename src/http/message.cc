// Headers, bodies that are texts, and the phrases of status codes.
#include "http/message.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

namespace dynamod::http {

namespace {

// RFC 9110 section 15, 6585 and 4918.
constexpr std::pair<int, std::string_view> kReasonPhrases[] = {
    {100, "Continue"},
    {101, "Switching Protocols"},
    {102, "Processing"},
    {200, "OK"},
    {201, "Created"},
    {202, "Accepted"},
    {204, "No Content"},
    {206, "Partial Content"},
    {301, "Moved Permanently"},
    {302, "Found"},
    {303, "See Other"},
    {304, "Not Modified"},
    {307, "Temporary Redirect"},
    {308, "Permanent Redirect"},
    {400, "Bad Request"},
    {401, "Unauthorized"},
    {403, "Forbidden"},
    {404, "Not Found"},
    {405, "Method Not Allowed"},
    {406, "Not Acceptable"},
    {408, "Request Timeout"},
    {409, "Conflict"},
    {410, "Gone"},
    {411, "Length Required"},
    {412, "Precondition Failed"},
    {413, "Content Too Large"},
    {415, "Unsupported Media Type"},
    {416, "Range Not Satisfiable"},
    {417, "Expectation Failed"},
    {422, "Unprocessable Content"},
    {426, "Upgrade Required"},
    {429, "Too Many Requests"},
    {431, "Request Header Fields Too Large"},
    {500, "Internal Server Error"},
    {501, "Not Implemented"},
    {502, "Bad Gateway"},
    {503, "Service Unavailable"},
    {504, "Gateway Timeout"},
    {505, "HTTP Version Not Supported"},
    {507, "Insufficient Storage"},
};

char lower(char c) {
  return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
}

bool same_name(std::string_view a, std::string_view b) {
  // Many names differ only at their ends, and most that match have the same case.
  if (a.size() != b.size() || (!a.empty() && lower(a.back()) != lower(b.back()))) return false;
  return a == b || std::ranges::equal(a, b, [](char x, char y) { return lower(x) == lower(y); });
}

class TextBody final : public Body {
 public:
  explicit TextBody(std::string text) : text_(std::move(text)) {}

  Async<std::optional<std::string>> next() override {
    if (text_.empty()) co_return std::nullopt;
    co_return std::exchange(text_, {});
  }

  [[nodiscard]] std::optional<std::uint64_t> size() const override { return text_.size(); }

 private:
  std::string text_;
};

}  // namespace

std::optional<std::string_view> Headers::find(std::string_view name) const {
  for (const auto& [key, value] : fields_) {
    if (same_name(key, name)) return value;
  }
  return std::nullopt;
}

std::string Headers::get(std::string_view name) const {
  return std::string(find(name).value_or(std::string_view{}));
}

void Headers::set(std::string_view name, std::string value) {
  remove(name);
  add(std::string(name), std::move(value));
}

void Headers::remove(std::string_view name) {
  std::erase_if(fields_, [name](const auto& field) { return same_name(field.first, name); });
}

std::unique_ptr<Body> text_body(std::string text) {
  return std::make_unique<TextBody>(std::move(text));
}

Async<std::string> read_all(std::unique_ptr<Body> body, std::size_t size_bytes_max) {
  std::string all;
  while (body) {
    CO_TRY(std::optional<std::string> piece, co_await body->next());
    if (!piece) break;
    if (piece->size() > size_bytes_max - all.size()) {
      co_return fail(Error::Kind::kTooLarge,
                     fmt::format("the body is larger than the {} bytes allowed", size_bytes_max));
    }
    if (all.empty()) {
      all = *std::move(piece);
    } else {
      all += *piece;
    }
  }
  co_return all;
}

std::string_view Request::path() const {
  return std::string_view(target).substr(0, target.find('?'));
}

std::string_view Request::query() const {
  const auto mark = target.find('?');
  return mark == std::string::npos ? std::string_view{} : std::string_view(target).substr(mark + 1);
}

Response text_response(int status, std::string text, std::string content_type) {
  Response response{.status = status};
  response.headers.add("Content-Type", std::move(content_type));
  response.body = text_body(std::move(text));
  return response;
}

Response json_response(int status, std::string encoded) {
  return text_response(status, std::move(encoded), "application/json");
}

std::string_view reason_phrase(int status) {
  const auto* const row =
      std::ranges::find(kReasonPhrases, status, &std::pair<int, std::string_view>::first);
  return row == std::end(kReasonPhrases) ? "Unknown" : row->second;
}

}  // namespace dynamod::http
