// SPDY protocol, draft 3.1, section 2. Header blocks are zlib streams that begin with the
// protocol's own dictionary.
#include "http/streams/spdy_frames.h"

#include <algorithm>
#include <array>
#include <utility>

#include <zlib.h>

namespace dynamod::http {

namespace {

using Kind = SpdyFrame::Kind;

constexpr std::size_t kHeadSize = 8;
constexpr std::uint32_t kControlBit = 0x80000000;
constexpr std::uint32_t kVersion = 3;
constexpr std::uint32_t kStreamBits = 0x7fffffff;
// A stream of port-forward has three short headers; an exec's command is not among them.
constexpr std::size_t kHeaderBytesMax = std::size_t{64} << 10;
// Go's clients send what one read gave them, 32 kB.
constexpr std::size_t kDataBytesMax = std::size_t{4} << 20;

// Section 2.6.10.1: words with their lengths before them, then a text.
constexpr std::string_view kDictionaryWords[] = {"options",
                                                 "head",
                                                 "post",
                                                 "put",
                                                 "delete",
                                                 "trace",
                                                 "accept",
                                                 "accept-charset",
                                                 "accept-encoding",
                                                 "accept-language",
                                                 "accept-ranges",
                                                 "age",
                                                 "allow",
                                                 "authorization",
                                                 "cache-control",
                                                 "connection",
                                                 "content-base",
                                                 "content-encoding",
                                                 "content-language",
                                                 "content-length",
                                                 "content-location",
                                                 "content-md5",
                                                 "content-range",
                                                 "content-type",
                                                 "date",
                                                 "etag",
                                                 "expect",
                                                 "expires",
                                                 "from",
                                                 "host",
                                                 "if-match",
                                                 "if-modified-since",
                                                 "if-none-match",
                                                 "if-range",
                                                 "if-unmodified-since",
                                                 "last-modified",
                                                 "location",
                                                 "max-forwards",
                                                 "pragma",
                                                 "proxy-authenticate",
                                                 "proxy-authorization",
                                                 "range",
                                                 "referer",
                                                 "retry-after",
                                                 "server",
                                                 "te",
                                                 "trailer",
                                                 "transfer-encoding",
                                                 "upgrade",
                                                 "user-agent",
                                                 "vary",
                                                 "via",
                                                 "warning",
                                                 "www-authenticate",
                                                 "method",
                                                 "get",
                                                 "status",
                                                 "200 OK",
                                                 "version",
                                                 "HTTP/1.1",
                                                 "url",
                                                 "public",
                                                 "set-cookie",
                                                 "keep-alive",
                                                 "origin"};
constexpr std::string_view kDictionaryText =
    "100101201202205206300302303304305306307402405406407408409410411412413414415416417502504505"
    "203 Non-Authoritative Information204 No Content301 Moved Permanently400 Bad Request"
    "401 Unauthorized403 Forbidden404 Not Found500 Internal Server Error501 Not Implemented"
    "503 Service UnavailableJan Feb Mar Apr May Jun Jul Aug Sept Oct Nov Dec 00:00:00"
    " Mon, Tue, Wed, Thu, Fri, Sat, Sun, GMTchunked,text/html,image/png,image/jpg,image/gif,"
    "application/xml,application/xhtml+xml,text/plain,text/javascript,publicprivatemax-age="
    "gzip,deflate,sdchcharset=utf-8charset=iso-8859-1,utf-,*,enq=0.";

std::unexpected<Error> broken(std::string why) {
  return fail(Error::Kind::kBadRequest, "this is not SPDY/3.1: " + std::move(why));
}

std::uint32_t number_at(std::string_view bytes, std::size_t place) {
  std::uint32_t number = 0;
  for (std::size_t i = 0; i < 4; ++i)
    number = number << 8 | static_cast<std::uint8_t>(bytes[place + i]);
  return number;
}

void append_number(std::string& out, std::uint32_t number) {
  for (int shift = 24; shift >= 0; shift -= 8) out += static_cast<char>(number >> shift & 0xff);
}

void append_text(std::string& out, std::string_view text) {
  append_number(out, static_cast<std::uint32_t>(text.size()));
  out += text;
}

std::string dictionary() {
  std::string all;
  for (const std::string_view word : kDictionaryWords) append_text(all, word);
  all += kDictionaryText;
  return all;
}

Bytef* as_bytes(std::string_view text) {
  return reinterpret_cast<Bytef*>(const_cast<char*>(text.data()));  // zlib only reads its input
}

Result<Headers> parse_headers(std::string_view block) {
  const auto take_text = [&block] -> std::optional<std::string_view> {
    if (block.size() < 4) return std::nullopt;
    const std::uint32_t size = number_at(block, 0);
    if (block.size() - 4 < size) return std::nullopt;
    const std::string_view text = block.substr(4, size);
    block.remove_prefix(4 + size);
    return text;
  };
  if (block.size() < 4) return broken("a header block without a count");
  Headers headers;
  std::uint32_t count = number_at(block, 0);
  block.remove_prefix(4);
  for (; count > 0; --count) {
    const auto name = take_text();
    const auto value = take_text();
    if (!name || !value) return broken("a header block that is cut off");
    headers.add(std::string(*name), std::string(*value));
  }
  return headers;
}

}  // namespace

void detail::EndDeflate::operator()(z_stream_s* stream) const {
  deflateEnd(stream);
  delete stream;
}

void detail::EndInflate::operator()(z_stream_s* stream) const {
  inflateEnd(stream);
  delete stream;
}

SpdyFrameWriter::SpdyFrameWriter() : deflate_(new z_stream_s{}) {
  DYN_ASSERT(deflateInit(deflate_.get(), Z_BEST_SPEED) == Z_OK);
  const std::string words = dictionary();
  deflateSetDictionary(deflate_.get(), as_bytes(words), static_cast<uInt>(words.size()));
}

std::string SpdyFrameWriter::compress(const Headers& headers) {
  std::string plain;
  append_number(plain, static_cast<std::uint32_t>(headers.fields().size()));
  for (const auto& [name, value] : headers.fields()) {
    append_text(plain, name);
    append_text(plain, value);
  }
  deflate_->next_in = as_bytes(plain);
  deflate_->avail_in = static_cast<uInt>(plain.size());
  std::string block;
  std::array<char, 1024> piece;
  do {
    deflate_->next_out = as_bytes({piece.data(), piece.size()});
    deflate_->avail_out = piece.size();
    deflate(deflate_.get(), Z_SYNC_FLUSH);
    block.append(piece.data(), piece.size() - deflate_->avail_out);
  } while (deflate_->avail_out == 0);
  return block;
}

std::string SpdyFrameWriter::write(const SpdyFrame& frame) {
  std::string payload;
  std::string head;
  if (frame.kind == Kind::kData) {
    append_number(head, frame.stream);
    payload = frame.bytes;
  } else {
    append_number(head, kControlBit | kVersion << 16 | static_cast<std::uint32_t>(frame.kind));
    if (frame.kind != Kind::kPing) append_number(payload, frame.stream);
    if (frame.kind == Kind::kOpen) {
      append_number(payload, 0);          // of no other stream
      payload.append(std::size_t{2}, 0);  // priority, slot
    }
    if (frame.kind == Kind::kOpen || frame.kind == Kind::kReply || frame.kind == Kind::kHeaders) {
      payload += compress(frame.headers);
    } else {
      append_number(payload, frame.number);
    }
  }
  const std::uint32_t flags = frame.last ? 1 : 0;
  append_number(head, flags << 24 | static_cast<std::uint32_t>(payload.size()));
  return head + payload;
}

SpdyFrameReader::SpdyFrameReader() : inflate_(new z_stream_s{}) {
  DYN_ASSERT(inflateInit(inflate_.get()) == Z_OK);
}

Result<std::optional<SpdyFrame>> SpdyFrameReader::next() {
  if (input_.size() < kHeadSize) return std::nullopt;
  const std::uint32_t first = number_at(input_, 0);
  const std::uint32_t second = number_at(input_, 4);
  const std::size_t size = second & 0xffffff;
  const bool is_control = (first & kControlBit) != 0;
  if (size > (is_control ? kHeaderBytesMax : kDataBytesMax))
    return fail(Error::Kind::kTooLarge, "a SPDY frame of " + std::to_string(size) + " bytes");
  if (input_.size() - kHeadSize < size) return std::nullopt;
  const std::string frame = input_.substr(0, kHeadSize + size);
  input_.erase(0, frame.size());
  if (is_control) return read_control(frame);
  return SpdyFrame{
      .stream = first, .last = (second >> 24 & 1) != 0, .bytes = frame.substr(kHeadSize)};
}

Result<SpdyFrame> SpdyFrameReader::read_control(std::string_view frame) {
  const std::uint32_t first = number_at(frame, 0);
  if ((first & ~kControlBit) >> 16 != kVersion) return broken("a frame of another version");
  SpdyFrame read{.kind = Kind(first & 0xffff), .last = (frame[4] & 1) != 0};
  const std::string_view payload = frame.substr(kHeadSize);
  const bool has_headers =
      read.kind == Kind::kOpen || read.kind == Kind::kReply || read.kind == Kind::kHeaders;
  const std::size_t fixed = read.kind == Kind::kOpen ? 10 : has_headers ? 4 : 8;
  if (read.kind == Kind::kPing) {
    if (payload.size() < 4) return broken("a ping without a number");
    read.number = number_at(payload, 0);
    return read;
  }
  const bool is_known = has_headers || read.kind == Kind::kReset || read.kind == Kind::kGoAway;
  if (!is_known) return read;
  if (payload.size() < fixed) return broken("a control frame that is cut off");
  read.stream = number_at(payload, 0) & kStreamBits;
  if (has_headers) {
    TRY(read.headers, decompress(payload.substr(fixed)));
  } else {
    read.number = number_at(payload, 4);
  }
  return read;
}

Result<Headers> SpdyFrameReader::decompress(std::string_view block) {
  inflate_->next_in = as_bytes(block);
  inflate_->avail_in = static_cast<uInt>(block.size());
  std::string plain;
  std::array<char, 1024> piece;
  do {
    inflate_->next_out = as_bytes({piece.data(), piece.size()});
    inflate_->avail_out = piece.size();
    int code = inflate(inflate_.get(), Z_SYNC_FLUSH);
    if (code == Z_NEED_DICT) {
      const std::string words = dictionary();
      code = inflateSetDictionary(inflate_.get(), as_bytes(words), static_cast<uInt>(words.size()));
      if (code == Z_OK) code = inflate(inflate_.get(), Z_SYNC_FLUSH);
    }
    if (code != Z_OK && code != Z_BUF_ERROR) return broken("headers that are not compressed");
    plain.append(piece.data(), piece.size() - inflate_->avail_out);
    if (plain.size() > kHeaderBytesMax)
      return fail(Error::Kind::kTooLarge, "more than 64 kB of SPDY headers");
  } while (inflate_->avail_out == 0);
  return parse_headers(plain);
}

}  // namespace dynamod::http
