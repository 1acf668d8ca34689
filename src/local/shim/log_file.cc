// Lines with their time, and rotation.
#include "local/shim/log_file.h"

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <ctime>
#include <utility>

#include <fcntl.h>
#include <unistd.h>

namespace dynamod::shim {

std::string format_log_time(std::int64_t ns_since_1970) {
  constexpr std::int64_t kSecond = 1'000'000'000;
  const std::time_t seconds = ns_since_1970 / kSecond;
  std::tm parts{};
  gmtime_r(&seconds, &parts);
  std::array<char, 64> text{};
  const int length =
      std::snprintf(text.data(), text.size(), "%04d-%02d-%02dT%02d:%02d:%02d.%09lldZ",
                    parts.tm_year + 1900, parts.tm_mon + 1, parts.tm_mday, parts.tm_hour,
                    parts.tm_min, parts.tm_sec, static_cast<long long>(ns_since_1970 % kSecond));
  return {text.data(), static_cast<std::size_t>(length)};
}

LogFile::LogFile(std::string path, std::int64_t file_bytes_max)
    : path_(std::move(path)), file_bytes_max_(file_bytes_max) {
  rotate();
}

void LogFile::write(LogStream stream, std::string_view bytes, std::int64_t now_ns) {
  std::string& begun = begun_[static_cast<std::size_t>(stream)];
  while (!bytes.empty()) {
    const std::size_t room = kLogLineMax - begun.size();
    const std::size_t end = bytes.substr(0, room).find('\n');
    if (end == std::string_view::npos) {
      const std::size_t taken = std::min(room, bytes.size());
      begun.append(bytes.substr(0, taken));
      bytes.remove_prefix(taken);
      if (begun.size() < kLogLineMax) return;
      write_line(stream, begun, false, now_ns);
    } else {
      begun.append(bytes.substr(0, end));
      bytes.remove_prefix(end + 1);
      write_line(stream, begun, true, now_ns);
    }
    begun.clear();
  }
}

void LogFile::finish(std::int64_t now_ns) {
  for (const LogStream stream : {LogStream::kStdout, LogStream::kStderr}) {
    std::string& begun = begun_[static_cast<std::size_t>(stream)];
    if (!begun.empty()) write_line(stream, begun, false, now_ns);
    begun.clear();
  }
}

void LogFile::write_line(LogStream stream, std::string_view line, bool whole, std::int64_t now_ns) {
  const std::string time = format_log_time(now_ns);
  if (lines_lost_ > 0) {
    const std::string lost = time + " stderr F dynamod: " + std::to_string(lines_lost_) +
                             " log lines are lost here: the disk took no more\n";
    if (append(lost)) lines_lost_ = 0;
  }
  std::string text = time;
  text += stream == LogStream::kStdout ? " stdout " : " stderr ";
  text += whole ? "F " : "P ";
  text += line;
  text += '\n';
  if (lines_lost_ > 0 || !append(text)) ++lines_lost_;
}

// Whole lines only: what a full disk took of one is taken back.
bool LogFile::append(std::string_view text) {
  if (!file_.valid() || size_ >= file_bytes_max_) rotate();
  if (!file_.valid()) return false;
  ssize_t written = 0;
  do {
    written = ::write(file_.get(), text.data(), text.size());
  } while (written < 0 && errno == EINTR);
  if (std::cmp_equal(written, text.size())) {
    size_ += written;
    return true;
  }
  if (written > 0 && ::ftruncate(file_.get(), size_) != 0) size_ += written;
  return false;
}

void LogFile::rotate() {
  const std::int64_t next = file_.valid() ? number_ + 1 : number_;
  const std::string name = path_ + "." + std::to_string(next);
  base::UniqueFd file(::open(name.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0640));
  if (!file.valid()) return;  // no room for a new file: the old one goes on
  file_ = std::move(file);
  number_ = next;
  size_ = ::lseek(file_.get(), 0, SEEK_END);
  if (number_ >= kLogFilesMax) {
    ::unlink((path_ + "." + std::to_string(number_ - kLogFilesMax)).c_str());
  }
}

}  // namespace dynamod::shim
