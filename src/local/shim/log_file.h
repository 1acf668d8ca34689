// The log of one run of a container, in the format of Kubernetes' container runtimes:
//   2026-01-02T03:04:05.678901234Z stdout F the line
// "P" instead of "F" marks a piece of a line that goes on. The files are "<path>.0", "<path>.1"...:
// a full one is followed by the next and the oldest goes, so a reader never loses its place.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/system/unique_fd.h"

namespace dynamod::shim {

inline constexpr std::size_t kLogLineMax = std::size_t{16} << 10;  // as containerd cuts lines
inline constexpr std::int64_t kLogFileBytesMax = std::int64_t{10} << 20;  // as kubelet rotates
inline constexpr std::int64_t kLogFilesMax = 5;

enum class LogStream : std::uint8_t { kStdout, kStderr };

// "2026-01-02T03:04:05.678901234Z"
[[nodiscard]] std::string format_log_time(std::int64_t ns_since_1970);

class LogFile {
 public:
  explicit LogFile(std::string path, std::int64_t file_bytes_max = kLogFileBytesMax);

  // Never waits and never fails: what the disk does not take is lost, and a line says how much.
  void write(LogStream stream, std::string_view bytes, std::int64_t now_ns);
  // The streams have ended: writes the lines that had no end.
  void finish(std::int64_t now_ns);

 private:
  void write_line(LogStream stream, std::string_view line, bool whole, std::int64_t now_ns);
  bool append(std::string_view text);
  void rotate();

  std::string path_;
  std::int64_t file_bytes_max_;
  std::int64_t number_ = 0;
  std::int64_t size_ = 0;
  std::int64_t lines_lost_ = 0;
  base::UniqueFd file_;
  std::array<std::string, 2> begun_;  // lines without an end yet, by stream
};

}  // namespace dynamod::shim
