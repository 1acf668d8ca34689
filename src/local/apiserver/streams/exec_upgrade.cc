// The process's side of an exec, and the Status that tells its end.
#include "local/apiserver/streams/exec_upgrade.h"

#include <algorithm>
#include <array>
#include <limits>
#include <utility>

#include <fmt/format.h>

#include "base/document/json_fields.h"
#include "kube/wire/api_error.h"

namespace dynamod::apiserver {

namespace {

constexpr std::array<std::string_view, 3> kWebSocketProtocols = {
    "v5.channel.k8s.io", "v4.channel.k8s.io", "channel.k8s.io"};
constexpr std::array<std::string_view, 1> kSpdyProtocols = {"v4.channel.k8s.io"};
constexpr std::size_t kStdinBytesMax = std::size_t{1} << 20;  // that wait for the process
// A connection that is closed with unread bytes is reset, and the last output may be lost with it:
// so the client closes first, if he does so in time.
constexpr Duration kGoodbyeLimit = std::chrono::seconds(5);

std::string exit_status(int code) {
  if (code == 0) return R"({"metadata":{},"status":"Success"})";
  return fmt::format(
      R"({{"metadata":{{}},"status":"Failure","message":"command terminated with non-zero exit code: )"
      R"(command terminated with exit code {0}","reason":"NonZeroExitCode",)"
      R"("details":{{"causes":[{{"reason":"ExitCode","message":"{0}"}}]}}}})",
      code);
}

std::string failure_status(const std::string& message) {
  return encode_json(kube::error_status(
      {.kind = Error::Kind::kInternal, .message = "Internal error occurred: " + message}));
}

std::uint16_t dimension(const json::object& size, std::string_view name) {
  constexpr std::int64_t kMax = std::numeric_limits<std::uint16_t>::max();
  return static_cast<std::uint16_t>(std::clamp<std::int64_t>(integer_in(size, name), 0, kMax));
}

}  // namespace

Result<StreamWire> choose_exec_wire(const http::Headers& headers) {
  return choose_wire(headers, kWebSocketProtocols, kSpdyProtocols);
}

std::unique_ptr<http::Upgrade> make_exec_upgrade(StreamDoors doors, const StreamWire& wire,
                                                 ExecStreams streams,
                                                 std::unique_ptr<kube::ExecSession> session) {
  if (wire.kind == StreamWire::Kind::kSpdy)
    return make_spdy_exec(std::move(doors), streams, std::move(session));
  return make_web_socket_exec(std::move(doors), wire.protocol, streams, std::move(session));
}

ExecUpgrade::ExecUpgrade(StreamDoors doors, ExecStreams streams,
                         std::unique_ptr<kube::ExecSession> session)
    : doors_(std::move(doors)),
      streams_(streams),
      stdin_(doors_.executor, kStdinBytesMax),
      session_(std::move(session)),
      tasks_(doors_.executor) {}

Async<> ExecUpgrade::run(std::unique_ptr<Stream> stream) {
  CO_CHECK(co_await begin(std::move(stream)));
  if (streams_.has_stdin) {
    tasks_.spawn("stdin", feed());
  } else {
    stdin_.abandon();
  }
  CO_TRY(std::string status, co_await relay());
  stdin_.abandon();
  CO_CHECK(co_await end(std::move(status)));
  co_await doors_.clock.sleep_for(kGoodbyeLimit);
  co_return Result<>();
}

Task<> ExecUpgrade::stop() {
  co_await tasks_.stop();
}

Async<> ExecUpgrade::feed() {
  for (;;) {
    std::string bytes = co_await stdin_.pop();
    if (bytes.empty()) break;
    const Result<> written = co_await session_->write_stdin(std::move(bytes));
    if (!written) {  // it reads no more, and may still print
      stdin_.abandon();
      co_return Result<>();
    }
  }
  session_->close_stdin();
  co_return Result<>();
}

// All output, until the process has ended: the Status of its end. An Error is one of the client.
Async<std::string> ExecUpgrade::relay() {
  for (;;) {
    Result<kube::ExecOutput> output = co_await session_->next();
    if (!output) co_return failure_status(output.error().message);
    if (output->kind == kube::ExecOutput::Kind::kExited) co_return exit_status(output->exit_code);
    const bool is_stderr = output->kind == kube::ExecOutput::Kind::kStderr;
    const bool is_wanted = is_stderr ? streams_.has_stderr : streams_.has_stdout;
    if (!is_wanted || output->bytes.empty()) continue;
    const Channel channel = is_stderr ? Channel::kStderr : Channel::kStdout;
    CO_CHECK(co_await send(channel, std::move(output->bytes)));
  }
}

void ExecUpgrade::resize(std::string_view text) {
  const auto size = decode_json(text);
  if (!size || !size->is_object()) return;
  const std::uint16_t columns = dimension(size->get_object(), "Width");
  const std::uint16_t rows = dimension(size->get_object(), "Height");
  if (columns > 0 && rows > 0) session_->resize(columns, rows);
}

}  // namespace dynamod::apiserver
