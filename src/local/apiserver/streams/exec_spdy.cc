// Exec over SPDY: each channel is a stream that the client opens and names (client-go's SPDY
// executor, which operators use, and kubectl before 1.31).
#include <array>
#include <optional>
#include <utility>

#include "base/notifier.h"
#include "base/with_timeout.h"
#include "http/streams/spdy_session.h"
#include "local/apiserver/streams/exec_upgrade.h"

namespace dynamod::apiserver {

namespace {

using http::SpdySession;
using http::SpdyStream;

constexpr Duration kOpenLimit = std::chrono::seconds(30);  // as kubelet waits for all streams
constexpr std::array<std::string_view, 5> kNames = {"stdin", "stdout", "stderr", "error", "resize"};

class SpdyExec final : public ExecUpgrade {
 public:
  SpdyExec(StreamDoors doors, ExecStreams streams, std::unique_ptr<kube::ExecSession> session)
      : ExecUpgrade(std::move(doors), streams, std::move(session)), opened_(doors_.executor) {}

 private:
  Async<> begin(std::unique_ptr<Stream> stream) override {
    stream_ = std::move(stream);
    spdy_.emplace(doors_.executor, *stream_);
    tasks_.spawn("exec streams", accept_all());
    co_return co_await with_timeout(doors_.clock, kOpenLimit, "the client's streams", all_open());
  }

  Async<> send(Channel channel, std::string bytes) override {
    return at(channel)->write(std::move(bytes));
  }

  Async<> end(std::string status) override {
    CO_CHECK(co_await send(Channel::kError, std::move(status)));
    for (const auto& stream : channels_) {
      if (stream) CO_CHECK(co_await stream->finish());
    }
    co_return Result<>();
  }

  Async<> all_open() {
    while (!at(Channel::kError) || (streams_.has_stdin && !at(Channel::kStdin)) ||
           (streams_.has_stdout && !at(Channel::kStdout)) ||
           (streams_.has_stderr && !at(Channel::kStderr)))
      co_await opened_.wait();
    co_return Result<>();
  }

  std::shared_ptr<SpdyStream>& at(Channel channel) {
    return channels_[static_cast<std::size_t>(channel)];
  }

  Async<> accept_all() {
    for (;;) {
      Result<std::shared_ptr<SpdyStream>> stream = co_await spdy_->accept();
      if (!stream || !*stream) break;
      const std::string name = (*stream)->headers().get("streamtype");
      for (std::size_t i = 0; i < kNames.size(); ++i) {
        if (name != kNames[i] || channels_[i]) continue;
        channels_[i] = *stream;
        if (name == "stdin") tasks_.spawn("exec stdin", read_stdin(*stream));
        if (name == "resize") tasks_.spawn("exec resize", read_sizes(*stream));
      }
      opened_.notify();
    }
    stream_->close();  // which ends run()
    co_return Result<>();
  }

  Async<> read_stdin(std::shared_ptr<SpdyStream> stream) {
    for (;;) {
      std::string bytes = co_await stream->read();
      if (bytes.empty()) break;
      co_await stdin_.push(std::move(bytes));
    }
    stdin_.end();
    co_return Result<>();
  }

  Async<> read_sizes(std::shared_ptr<SpdyStream> stream) {
    for (;;) {
      const std::string lines = co_await stream->read();  // one for each size; the last one counts
      if (lines.empty()) co_return Result<>();
      const auto begin = lines.rfind('{');
      if (begin != std::string::npos) resize(std::string_view(lines).substr(begin));
    }
  }

  std::unique_ptr<Stream> stream_;
  std::optional<SpdySession> spdy_;
  std::array<std::shared_ptr<SpdyStream>, kNames.size()> channels_;
  Notifier opened_;
};

}  // namespace

std::unique_ptr<http::Upgrade> make_spdy_exec(StreamDoors doors, ExecStreams streams,
                                              std::unique_ptr<kube::ExecSession> session) {
  return std::make_unique<SpdyExec>(std::move(doors), streams, std::move(session));
}

}  // namespace dynamod::apiserver
