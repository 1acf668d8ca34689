// Beast's response parser with our limits.
#include "http/pool/response_reader.h"

#include <fmt/format.h>

#include "http/chunk_guard.h"

namespace dynamod::http {

namespace {

std::unexpected<Error> not_http(std::string_view cause) {
  return fail(Error::Kind::kMayHaveArrived, fmt::format("the answer is not HTTP: {}", cause));
}

}  // namespace

ResponseReader::ResponseReader(std::string_view method, Upgrade upgrade)
    : head_only_(method == "HEAD"), upgrade_(upgrade), parser_(std::in_place, head_only_) {}

Result<> ResponseReader::put(std::string_view bytes) {
  if (unparsed_.empty()) {
    TRY(const std::size_t used, parse(bytes));
    unparsed_ = bytes.substr(used);
  } else {
    unparsed_ += bytes;
    TRY(const std::size_t used, parse(unparsed_));
    unparsed_.erase(0, used);
  }
  if (unparsed_.size() > kResponseHeadBytesMax && !is_upgraded())
    return not_http("a line is too long");
  return {};
}

Result<std::size_t> ResponseReader::parse(std::string_view bytes) {
  std::size_t used = 0;
  while (used < bytes.size() && !parser_->is_done()) {
    const bool in_head = !parser_->is_header_done();
    const bool at_first_chunk = !in_head && parser_->chunked() && !parser_->has_chunk;
    if (at_first_chunk && may_be_partial_empty_body(bytes.substr(used))) return used;
    boost::beast::error_code error;
    const std::size_t count = parser_->put(net::buffer(bytes.substr(used)), error);
    used += count;
    if (in_head) head_bytes_ += count;
    if (head_bytes_ > kResponseHeadBytesMax) return not_http("its head is too long");
    if (error == boost::beast::http::error::need_more) return used;
    if (error) return not_http(error.message());
    if (!parser_->is_done() || !is_interim()) continue;
    interims_.push_back(take_headers());
    parser_.emplace(head_only_);
  }
  surplus_ = surplus_ || used < bytes.size();
  return is_upgraded() ? used : bytes.size();
}

Result<> ResponseReader::put_end() {
  if (done()) return {};
  if (!has_head())
    return fail(Error::Kind::kMayHaveArrived, "the connection closed before an answer came");
  boost::beast::error_code error;
  parser_->put_eof(error);
  if (error) return fail(Error::Kind::kMayHaveArrived, "the answer was cut off");
  return {};
}

std::optional<std::uint64_t> ResponseReader::bytes_left() const {
  if (done()) return body_bytes();
  const auto remaining = parser_->content_length_remaining();
  if (!remaining) return std::nullopt;
  return *remaining + body_bytes();
}

ResponseReader::Parser::Parser(bool head_only) {
  header_limit(kResponseHeadBytesMax);
  body_limit(boost::none);
  skip(head_only);
}

void ResponseReader::Parser::on_field_impl(boost::beast::http::field, View name, View value,
                                           Code&) {
  const bool trailer = is_header_done();
  if (!trailer) headers.add(std::string(name), std::string(value));
}

std::size_t ResponseReader::Parser::on_body_impl(View bytes, Code&) {
  body.append(bytes.data(), bytes.size());
  return bytes.size();
}

}  // namespace dynamod::http
