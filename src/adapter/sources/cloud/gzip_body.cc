// zlib's inflate as a Body.
#include "adapter/sources/cloud/gzip_body.h"

#include <optional>
#include <utility>

#include <zlib.h>

namespace dynamod::adapter {

namespace {

constexpr std::size_t kInflatedPieceBytes = std::size_t{64} << 10;
constexpr int kGzipWindowBits = MAX_WBITS + 16;

class GzipBody final : public http::Body {
 public:
  GzipBody(std::unique_ptr<http::Body> body, std::string name)
      : body_(std::move(body)), name_(std::move(name)) {
    const int started = inflateInit2(&stream_, kGzipWindowBits);
    DYN_ASSERT(started == Z_OK);
  }

  GzipBody(const GzipBody&) = delete;
  GzipBody& operator=(const GzipBody&) = delete;

  ~GzipBody() override { inflateEnd(&stream_); }

  // zlib holds back output only while the member's trailer is unread, so no input means no output.
  Async<std::optional<std::string>> next() override {
    for (;;) {
      if (stream_.avail_in == 0) {
        std::optional<std::string> piece;
        if (body_) {
          CO_TRY(piece, co_await body_->next());
        }
        if (!piece && has_ended_) co_return std::nullopt;
        if (!piece) co_return fail(Error::Kind::kMayHaveArrived, name_ + " ended early");
        input_ = *std::move(piece);
        stream_.next_in = reinterpret_cast<Bytef*>(input_.data());
        stream_.avail_in = static_cast<uInt>(input_.size());
      }
      CO_TRY(std::string output, inflate_input());
      if (!output.empty()) co_return output;
    }
  }

 private:
  Result<std::string> inflate_input() {
    std::string output(kInflatedPieceBytes, '\0');
    stream_.next_out = reinterpret_cast<Bytef*>(output.data());
    stream_.avail_out = static_cast<uInt>(output.size());
    const int status = has_ended_ ? Z_DATA_ERROR : inflate(&stream_, Z_NO_FLUSH);
    if (status != Z_OK && status != Z_STREAM_END) {
      return fail(Error::Kind::kConflict,
                  name_ +
                      " has Content-Encoding gzip, but is damaged or not one gzip stream: upload "
                      "it again, without compression");
    }
    has_ended_ = status == Z_STREAM_END;
    output.resize(output.size() - stream_.avail_out);
    return output;
  }

  std::unique_ptr<http::Body> body_;
  std::string name_;
  std::string input_;
  z_stream stream_{};
  bool has_ended_ = false;
};

}  // namespace

std::unique_ptr<http::Body> gunzip_body(std::unique_ptr<http::Body> body, std::string name) {
  return std::make_unique<GzipBody>(std::move(body), std::move(name));
}

}  // namespace dynamod::adapter
