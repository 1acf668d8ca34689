// A web server in one object, with everything that can go wrong between it and us.
#pragma once

#include <algorithm>
#include <charconv>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <fmt/format.h>

#include "base/system/clock.h"
#include "base/text/hash.h"
#include "http/transport.h"

namespace dynamod::adapter {

struct WebFault {
  enum class Kind : std::uint8_t {
    kNone,
    kRefused,
    kReset,     // after `at` bytes of the body; of a look before its head
    kStall,     // the same, without a word
    kTruncate,  // the body ends after `at` bytes as if it were whole
    kLonger,    // more bytes than asked
    kStatus,
    kSlow,    // 1 kB a second
    kDamage,  // another first byte than there is
  };
  Kind kind = Kind::kNone;
  std::uint64_t at = 0;
  int status = 500;
  http::Headers headers = {};
  std::string body = {};
  std::size_t times = 1;
};

// Too short for an MD5, which S3's would be.
inline std::string etag_of(const std::string& content) {
  return sha256_hex(content).substr(0, 30);
}

// Files by "host/path"; answers ranges and ETags. Other answers come from `custom`.
class ScriptedWeb final : public http::Transport {
 public:
  explicit ScriptedWeb(Clock& clock) : clock_(clock) {}

  using Custom = std::function<std::optional<http::Response>(const std::string& place,
                                                             const http::Request& request)>;

  Async<http::Response> send(Url peer, http::Request request, http::SendOptions options) override {
    using enum WebFault::Kind;
    const std::string place = peer.host + std::string(request.path());
    calls.push_back(place);
    targets.push_back(request.target);
    headers.push_back(request.headers);
    std::optional<http::Response> answer;
    if (custom) answer = custom(peer.host + request.target, request);
    const std::string range = request.headers.get("Range");
    const bool is_look = answer || range == "bytes=0-0" || request.method == "HEAD";
    WebFault fault = next_fault(is_look ? look_faults : faults);
    if (fault.kind == kRefused) {
      co_return fail(Error::Kind::kUnavailable, "connect: connection refused");
    }
    if (fault.kind == kStatus) {
      http::Response response = http::text_response(fault.status, fault.body);
      for (const auto& [name, value] : fault.headers.fields()) response.headers.add(name, value);
      co_return response;
    }
    if (is_look && fault.kind == kReset) {
      co_return fail(Error::Kind::kMayHaveArrived, "connection reset");
    }
    if (is_look && fault.kind == kStall) {
      co_await clock_.sleep_for(options.head_limit.value_or(std::chrono::hours(10)));
      co_return fail(Error::Kind::kTimeout, "no answer came");
    }
    if (answer) co_return *std::move(answer);
    const auto file = files.find(place);
    if (file == files.end()) co_return http::text_response(404, "none");
    co_return serve(file->second, range, std::move(fault));
  }

  std::map<std::string, std::string> files;
  std::deque<WebFault> faults;       // of reads
  std::deque<WebFault> look_faults;  // of first bytes, HEAD, and what `custom` answers
  Custom custom;
  std::vector<std::string> calls;
  std::vector<std::string> targets;
  std::vector<http::Headers> headers;
  http::Headers file_headers;  // that every file comes with
  bool has_ranges = true;
  bool has_versions = true;
  bool has_digests = false;
  std::uint64_t sent_bytes = 0;  // of files
  std::size_t open_bodies = 0;

 private:
  static WebFault next_fault(std::deque<WebFault>& from) {
    if (from.empty()) return {};
    WebFault fault = from.front();
    if (--from.front().times == 0) from.pop_front();
    return fault;
  }

  class FaultyBody final : public http::Body {
   public:
    FaultyBody(ScriptedWeb& web, std::string data, WebFault fault)
        : web_(web), data_(std::move(data)), fault_(std::move(fault)) {
      if (fault_.kind == WebFault::Kind::kLonger) data_ += "more";
      if (fault_.kind == WebFault::Kind::kDamage) data_.front() ^= 1;
      ++web_.open_bodies;
    }

    ~FaultyBody() override { --web_.open_bodies; }

    Async<std::optional<std::string>> next() override {
      using enum WebFault::Kind;
      const bool breaks =
          fault_.kind == kReset || fault_.kind == kStall || fault_.kind == kTruncate;
      const std::uint64_t end =
          breaks ? std::min<std::uint64_t>(fault_.at, data_.size()) : data_.size();
      if (sent_ < end) {
        const std::size_t step = fault_.kind == kSlow ? 1000 : 4096;
        if (fault_.kind == kSlow) co_await web_.clock_.sleep_for(std::chrono::seconds(1));
        std::string piece = data_.substr(sent_, std::min<std::size_t>(step, end - sent_));
        sent_ += piece.size();
        web_.sent_bytes += piece.size();
        co_return std::optional(std::move(piece));
      }
      if (fault_.kind == kReset) co_return fail(Error::Kind::kMayHaveArrived, "connection reset");
      if (fault_.kind == kStall) co_await web_.clock_.sleep_for(std::chrono::hours(10));
      co_return std::nullopt;
    }

   private:
    ScriptedWeb& web_;
    std::string data_;
    WebFault fault_;
    std::size_t sent_ = 0;
  };

  http::Response serve(const std::string& content, const std::string& range, WebFault fault) {
    http::Response response{.headers = file_headers};
    if (has_versions) response.headers.set("ETag", "\"" + etag_of(content) + "\"");
    if (has_digests) {
      const std::string digest = encode_base64(sha256(content));
      response.headers.set("Repr-Digest", "sha-512=:AA==:, sha-256=:" + digest + ":");
      response.headers.set("x-amz-checksum-sha256", digest);
    }
    std::string data = content;
    if (!range.empty() && has_ranges) {
      std::uint64_t begin = 0;
      std::uint64_t last = 0;
      const char* end = range.data() + range.size();
      const char* dash = std::from_chars(range.data() + 6, end, begin).ptr;
      std::from_chars(dash + 1, end, last);
      if (begin >= content.size()) return http::text_response(416, "");
      last = std::min<std::uint64_t>(last, content.size() - 1);
      data = content.substr(begin, last - begin + 1);
      response.status = 206;
      response.headers.set("Content-Range",
                           fmt::format("bytes {}-{}/{}", begin, last, content.size()));
    }
    response.headers.set("Content-Length", std::to_string(data.size()));
    response.body = std::make_unique<FaultyBody>(*this, std::move(data), std::move(fault));
    return response;
  }

  Clock& clock_;
};

}  // namespace dynamod::adapter
