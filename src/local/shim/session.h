// One connection of the node, and the streams of a program: what waits to be written, both ways.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/system/unique_fd.h"
#include "local/shim/process.h"
#include "local/shim/protocol.h"

namespace dynamod::shim {

// What waits for a slow reader before its source is read no further.
inline constexpr std::size_t kWaitingBytesMax = std::size_t{256} << 10;

// Reads what is there. False at the end of the stream.
bool read_available(int fd, const std::function<void(std::string_view)>& take);

// A running program with what it has not read yet.
class Program {
 public:
  explicit Program(Process process) : process_(std::move(process)) {}

  [[nodiscard]] Process& process() { return process_; }

  void feed(std::string_view bytes);  // dropped when it reads no more
  void end_input();
  void resize(std::int64_t columns, std::int64_t rows) const;
  void write_waiting();

  [[nodiscard]] bool has_waiting() const { return process_.input.valid() && !waiting_.empty(); }

  [[nodiscard]] std::size_t waiting_bytes() const { return waiting_.size(); }

 private:
  Process process_;
  std::string waiting_;
  bool input_ended_ = false;
};

class Session {
 public:
  explicit Session(base::UniqueFd socket) : socket_(std::move(socket)) {}

  // Frames that have come. False when the node has gone, or talks nonsense.
  [[nodiscard]] bool receive(std::vector<Frame>& frames);
  void send(FrameKind kind, std::string_view fields = {});
  // False when the node has gone.
  [[nodiscard]] bool write_waiting();

  [[nodiscard]] int fd() const { return socket_.get(); }

  [[nodiscard]] std::size_t waiting_bytes() const { return waiting_.size(); }

  bool watching = false;
  std::string attached_to = {};      // the id of a run
  std::optional<Program> exec = {};  // what this connection has started...
  std::string exec_in = {};          // ...in this run
  bool gone = false;

 private:
  base::UniqueFd socket_;
  FrameReader reader_;
  std::string waiting_;
};

}  // namespace dynamod::shim
