// What flows in and out of a running container: logs, exec, attach, port-forward. Whoever runs pods
// implements this (the node; the operator for its own log), the API server calls it for the
// sub-resources of pods, and `cli` joins the two.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/stream.h"
#include "base/text/timestamp.h"
#include "kube/metadata.h"

namespace dynamod::kube {

// As PodLogOptions of core/v1. `container` is never empty: the API server has chosen it.
struct LogQuery {
  std::string container;
  bool follow = false;    // goes on until the container has ended and all of its log is given
  bool previous = false;  // of the run before the current one
  bool timestamps = false;
  std::optional<std::int64_t> tail_lines = std::nullopt;
  std::optional<std::int64_t> limit_bytes = std::nullopt;
  std::optional<WallTime> since = std::nullopt;
};

class LogReader {
 public:
  virtual ~LogReader() = default;
  // The next piece, never empty; nothing at the end. Destroying the reader stops it.
  [[nodiscard]] virtual Async<std::optional<std::string>> next() = 0;
};

struct ExecQuery {
  std::string container;
  std::vector<std::string> command;  // empty: attach to the container's own process
  bool stdin_open = false;
  bool tty = false;  // stdout and stderr are one, and arrive as kStdout
};

struct ExecOutput {
  enum class Kind : std::uint8_t { kStdout, kStderr, kExited };

  Kind kind = Kind::kStdout;
  std::string bytes = {};
  int exit_code = 0;  // of kExited, which comes once, last
};

// One process (or an attachment to one). Reading and writing may go on at the same time. Destroying
// it hangs up: the process of an exec gets SIGHUP, then SIGKILL; an attached container lives on.
class ExecSession {
 public:
  virtual ~ExecSession() = default;
  [[nodiscard]] virtual Async<ExecOutput> next() = 0;
  // Returns when the process has room for more. kUnavailable when it reads no more.
  [[nodiscard]] virtual Async<> write_stdin(std::string bytes) = 0;
  virtual void close_stdin() = 0;
  virtual void resize(std::uint16_t columns, std::uint16_t rows) = 0;
};

// Errors of all three name the pod and the container: kNotFound (no such container or pod here),
// kBadRequest with kubelet's words (`container "x" in pod "y" is waiting to start:
// ContainerCreating`), kUnavailable.
class PodStreams {
 public:
  virtual ~PodStreams() = default;
  [[nodiscard]] virtual Async<std::unique_ptr<LogReader>> logs(ObjectKey pod, LogQuery query) = 0;
  [[nodiscard]] virtual Async<std::unique_ptr<ExecSession>> exec(ObjectKey pod,
                                                                 ExecQuery query) = 0;
  // A connection to the port of the pod's own address.
  [[nodiscard]] virtual Async<std::unique_ptr<Stream>> connect(ObjectKey pod,
                                                               std::uint16_t port) = 0;
};

}  // namespace dynamod::kube
