// RFC 9112 sections 4, 6 and 7.
#include "http/server/response_head.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <iterator>

#include <boost/beast/core/string.hpp>

#include "http/client/content_length.h"

namespace dynamod::http {

namespace {

constexpr std::size_t kUsualResponseBytes = 1000;  // a head and a short body, in one allocation

std::optional<std::uint64_t> length_of(const Response& response) {
  if (!response.body) return 0;
  if (const auto size = response.body->size()) return size;
  return content_length(response.headers);
}

bool is_ours(std::string_view name) {
  constexpr std::array<std::string_view, 4> kOurs = {"Content-Length", "Transfer-Encoding",
                                                     "Connection", "Keep-Alive"};
  return std::ranges::any_of(kOurs, [name](std::string_view ours) {
    return name.size() == ours.size() && boost::beast::iequals(name, ours);
  });
}

void append_clean(std::string& out, std::string_view text) {
  out += text;
  // Every byte is stored, so that the compiler can use vector instructions.
  const auto added = out.end() - std::ssize(text);
  std::transform(added, out.end(), added,
                 [](char c) { return c == '\r' || c == '\n' || c == '\0' ? ' ' : c; });
}

}  // namespace

Framing frame_response(const Response& response, std::string_view method, bool http_1_1,
                       bool keeps_alive) {
  const auto length = length_of(response);
  Framing framing{
      .length = length.value_or(0), .says_length = length.has_value(), .keeps_alive = keeps_alive};
  const bool bodiless = response.status < 200 || response.status == 204 || response.status == 304;
  if (bodiless) framing.says_length = false;
  if (bodiless || method == "HEAD") {
    framing.end = Framing::End::kHead;
  } else if (length) {
    framing.end = Framing::End::kLength;
  } else if (http_1_1) {
    framing.end = Framing::End::kChunks;
  } else {
    framing.end = Framing::End::kClose;
    framing.keeps_alive = false;
  }
  return framing;
}

std::string response_head(const Response& response, const Framing& framing) {
  std::string head;
  head.reserve(kUsualResponseBytes);
  head.append("HTTP/1.1 ").append(std::to_string(response.status)).append(" ");
  head.append(reason_phrase(response.status)).append("\r\n");
  for (const auto& [name, value] : response.headers.fields()) {
    if (is_ours(name)) continue;
    append_clean(head, name);
    head += ": ";
    append_clean(head, value);
    head += "\r\n";
  }
  if (framing.says_length) {
    head.append("Content-Length: ").append(std::to_string(framing.length)).append("\r\n");
  } else if (framing.end == Framing::End::kChunks) {
    head += "Transfer-Encoding: chunked\r\n";
  }
  if (response.status == 101) {
    head += "Connection: Upgrade\r\n";
  } else if (!framing.keeps_alive) {
    head += "Connection: close\r\n";
  }
  head += "\r\n";
  return head;
}

void append_chunk(std::string& out, std::string_view piece) {
  std::array<char, 16> digits{};
  char* const end = std::to_chars(digits.begin(), digits.end(), piece.size(), 16).ptr;
  out.reserve(out.size() + digits.size() + piece.size() + 4);
  out.append(digits.begin(), end).append("\r\n").append(piece).append("\r\n");
}

}  // namespace dynamod::http
