// SPDY/3.1 frames without any I/O. Kubernetes' port-forward speaks it inside a WebSocket, and older
// clients over the bare connection; of the protocol only what they use is here.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "http/message.h"

struct z_stream_s;

namespace dynamod::http {

struct SpdyFrame {
  enum class Kind : std::uint16_t {
    kData = 0,  // ours: data frames have no number
    kOpen = 1,  // SYN_STREAM
    kReply = 2,
    kReset = 3,
    kSettings = 4,
    kPing = 6,
    kGoAway = 7,
    kHeaders = 8,
    kWindow = 9,  // no known peer keeps to windows
  };

  Kind kind = Kind::kData;
  std::uint32_t stream = 0;  // of kGoAway: the last one that was served
  bool last = false;         // no more of this stream from its sender
  std::uint32_t number = 0;  // status of kReset and kGoAway; id of kPing
  Headers headers = {};      // of kOpen, kReply, kHeaders; names in lower case
  std::string bytes = {};    // of kData
};

namespace detail {

struct EndDeflate {
  void operator()(z_stream_s* stream) const;
};

struct EndInflate {
  void operator()(z_stream_s* stream) const;
};

}  // namespace detail

// All header blocks of one direction share one compression: one writer and one reader for each
// connection.
class SpdyFrameWriter {
 public:
  SpdyFrameWriter();
  [[nodiscard]] std::string write(const SpdyFrame& frame);

 private:
  [[nodiscard]] std::string compress(const Headers& headers);

  std::unique_ptr<z_stream_s, detail::EndDeflate> deflate_;
};

class SpdyFrameReader {
 public:
  SpdyFrameReader();

  void put(std::string_view bytes) { input_ += bytes; }

  // The next whole frame; nothing until more is put. Errors (kBadRequest, kTooLarge) are final.
  [[nodiscard]] Result<std::optional<SpdyFrame>> next();

 private:
  [[nodiscard]] Result<SpdyFrame> read_control(std::string_view frame);
  [[nodiscard]] Result<Headers> decompress(std::string_view block);

  std::string input_;
  std::unique_ptr<z_stream_s, detail::EndInflate> inflate_;
};

}  // namespace dynamod::http
