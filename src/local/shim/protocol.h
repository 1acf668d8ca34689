// What the node and a pod's supervisor say to each other over its unix socket. Plain bytes, so that
// the supervisor needs no library and an older one still understands a newer node.
//
// Every frame is: length of the rest (4 bytes, little endian), kind (1 byte), fields. The node
// sends requests, each on the connection it likes; the supervisor answers kDone or kFailed, in
// order. After kWatch it also sends kRuns, at once and on each change. After kExec or kAttach the
// connection carries that process' streams until kExited.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace dynamod::shim {

enum class FrameKind : std::uint8_t {
  kWatch = 1,
  kStart,   // StartRequest
  kSignal,  // id, signal: SIGKILL ends all that the container has started
  kForget,  // id of a run that has ended: its exit status has been taken note of
  kEnd,     // kill everything, then the supervisor itself ends
  kExec,    // ExecRequest
  kAttach,  // id
  kStdin,   // bytes
  kStdinEnd,
  kResize,  // columns, rows

  kDone = 64,
  kFailed,  // a sentence
  kRuns,    // all runs that are not forgotten
  kStdout,  // bytes
  kStderr,
  kExited,  // exit code
};

// The environment and arguments of a process are at most 2 MB in the kernel.
inline constexpr std::size_t kFrameBytesMax = std::size_t{8} << 20;

struct Frame {
  FrameKind kind = FrameKind::kDone;
  std::string fields = {};
};

[[nodiscard]] std::string encode_frame(FrameKind kind, std::string_view fields = {});

// Cuts a stream of bytes into frames.
class FrameReader {
 public:
  void feed(std::string_view bytes) { buffer_.append(bytes); }

  // False when there is no whole frame yet. kTooLarge: the peer does not speak this protocol.
  [[nodiscard]] Result<bool> next(Frame& frame);

 private:
  std::string buffer_;
};

// A folder or file of the machine that a container sees at another place.
struct Mount {
  std::string source = {};
  std::string target = {};
  bool read_only = false;
};

struct ProcessSpec {
  std::vector<std::string> arguments = {};    // [0] is looked up in the PATH of `environment`
  std::vector<std::string> environment = {};  // "NAME=value"
  std::string folder = {};                    // "": the machine's root
  bool stdin_open = false;
  bool tty = false;
};

struct StartRequest {
  std::string id = {};        // of this run, unique in the pod
  std::string name = {};      // of the container
  std::int64_t attempt = 0;   // how often it was restarted
  std::string log_path = {};  // "<log_path>.<number>" are its files
  std::string host_name = {};
  std::string stage = {};  // an empty folder, needed with mounts
  std::vector<Mount> mounts = {};
  ProcessSpec process = {};
  std::int64_t memory_bytes_max = 0;  // 0: no limit
};

struct ExecRequest {
  std::string id = {};  // the run whose environment, folder and view of the files it shares
  ProcessSpec process = {};
};

struct RunStatus {
  std::string id = {};
  std::string name = {};
  std::int64_t attempt = 0;
  bool running = false;
  std::int64_t started_ns = 0;  // since 1970
  std::int64_t finished_ns = 0;
  std::int64_t exit_code = 0;  // 128 + signal when it was killed
  bool out_of_memory = false;  // killed for it

  friend bool operator==(const RunStatus&, const RunStatus&) = default;
};

[[nodiscard]] std::string encode(const StartRequest& request);
[[nodiscard]] std::string encode(const ExecRequest& request);
[[nodiscard]] std::string encode(const std::vector<RunStatus>& runs);
[[nodiscard]] Result<StartRequest> decode_start(std::string_view fields);
[[nodiscard]] Result<ExecRequest> decode_exec(std::string_view fields);
[[nodiscard]] Result<std::vector<RunStatus>> decode_runs(std::string_view fields);

// Small requests: texts and numbers one after the other.
class FieldWriter {
 public:
  FieldWriter& text(std::string_view value);
  FieldWriter& number(std::int64_t value);
  FieldWriter& texts(const std::vector<std::string>& values);

  [[nodiscard]] std::string take() { return std::move(out_); }

 private:
  std::string out_;
};

// Reads what FieldWriter wrote; past the end, or on nonsense, everything is empty and ok() false.
class FieldReader {
 public:
  explicit FieldReader(std::string_view fields) : rest_(fields) {}

  std::string text();
  std::int64_t number();
  std::vector<std::string> texts();

  [[nodiscard]] bool ok() const { return ok_; }

 private:
  std::string_view rest_;
  bool ok_ = true;
};

}  // namespace dynamod::shim
