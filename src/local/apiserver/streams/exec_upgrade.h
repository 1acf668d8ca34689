// An exec or attach that runs: what both of its protocols share. One task feeds the process, run()
// gives out what it prints and, last, how it ended.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "base/task_group.h"
#include "http/streams/byte_queue.h"
#include "kube/pod_streams.h"
#include "local/apiserver/streams/stream_wire.h"

namespace dynamod::apiserver {

// Which streams the client asked for.
struct ExecStreams {
  bool has_stdin = false;
  bool has_stdout = false;
  bool has_stderr = false;  // never with a tty
  bool tty = false;
};

[[nodiscard]] Result<StreamWire> choose_exec_wire(const http::Headers& headers);
// `doors.clock` outlives the upgrade. Destroying it hangs up the session.
[[nodiscard]] std::unique_ptr<http::Upgrade> make_exec_upgrade(
    StreamDoors doors, const StreamWire& wire, ExecStreams streams,
    std::unique_ptr<kube::ExecSession> session);

class ExecUpgrade : public http::Upgrade {
 public:
  [[nodiscard]] Async<> run(std::unique_ptr<Stream> stream) final;
  [[nodiscard]] Task<> stop() final;

 protected:
  // As numbered in the WebSocket protocol.
  enum class Channel : std::uint8_t { kStdin, kStdout, kStderr, kError, kResize };

  ExecUpgrade(StreamDoors doors, ExecStreams streams, std::unique_ptr<kube::ExecSession> session);

  // Makes the client ready to be sent to, and starts to read from it.
  [[nodiscard]] virtual Async<> begin(std::unique_ptr<Stream> stream) = 0;
  [[nodiscard]] virtual Async<> send(Channel channel, std::string bytes) = 0;
  // `status` is the metav1.Status; the end of all channels follows.
  [[nodiscard]] virtual Async<> end(std::string status) = 0;

  // {"Width":80,"Height":24}; anything else is ignored.
  void resize(std::string_view json);

  StreamDoors doors_;
  ExecStreams streams_;
  http::ByteQueue stdin_;

 private:
  Async<> feed();
  [[nodiscard]] Async<std::string> relay();

  std::unique_ptr<kube::ExecSession> session_;

 protected:
  TaskGroup tasks_;
};

// exec_web_socket.cc and exec_spdy.cc
[[nodiscard]] std::unique_ptr<http::Upgrade> make_web_socket_exec(
    StreamDoors doors, const std::string& protocol, ExecStreams streams,
    std::unique_ptr<kube::ExecSession> session);
[[nodiscard]] std::unique_ptr<http::Upgrade> make_spdy_exec(
    StreamDoors doors, ExecStreams streams, std::unique_ptr<kube::ExecSession> session);

}  // namespace dynamod::apiserver
