// RFC 9112 sections 3, 5 and 6.
#include "http/pool/request_head.h"

#include <algorithm>
#include <array>

#include <boost/beast/core/string.hpp>
#include <fmt/format.h>

#include "http/client/content_length.h"

namespace dynamod::http {

namespace {

bool is_named(std::string_view name, std::string_view wanted) {
  return name.size() == wanted.size() && boost::beast::iequals(name, wanted);
}

bool is_connection_header(std::string_view name) {
  constexpr std::array<std::string_view, 5> kNames = {"Content-Length", "Transfer-Encoding",
                                                      "Connection", "Keep-Alive", "Expect"};
  return std::ranges::any_of(kNames, [name](std::string_view own) { return is_named(name, own); });
}

bool is_one_line(std::string_view text) {
  return !text.contains('\r') && !text.contains('\n') && !text.contains('\0');
}

bool is_one_word(std::string_view text) {
  return !text.empty() &&
         std::ranges::all_of(text, [](char c) { return static_cast<unsigned char>(c) > ' '; });
}

}  // namespace

std::optional<std::uint64_t> body_length(const Request& request) {
  if (!request.body) return 0;
  if (const auto size = request.body->size()) return size;
  return content_length(request.headers);
}

Result<> append_request_head(std::string& out, const Request& request, std::string_view address) {
  if (!is_one_word(request.method) || !is_one_word(request.target))
    return fail(Error::Kind::kInvalid,
                "the request's method or target holds a space or line break");
  out.append(request.method).append(" ").append(request.target).append(" HTTP/1.1\r\n");
  bool has_host = false;
  for (const auto& [name, value] : request.headers.fields()) {
    if (is_connection_header(name)) continue;
    if (!is_one_word(name) || name.contains(':') || !is_one_line(value))
      return fail(Error::Kind::kInvalid, "a header of the request has a bad name or a line break");
    has_host = has_host || is_named(name, "Host");
    out.append(name).append(": ").append(value).append("\r\n");
  }
  if (!has_host) out.append("Host: ").append(address).append("\r\n");
  const std::optional<std::uint64_t> length = body_length(request);
  if (!length) {
    out += "Transfer-Encoding: chunked\r\n";
  } else if (*length > 0 || (request.method != "GET" && request.method != "HEAD")) {
    const fmt::format_int digits(*length);
    out.append("Content-Length: ").append(digits.data(), digits.size()).append("\r\n");
  }
  out += "\r\n";
  return {};
}

}  // namespace dynamod::http
