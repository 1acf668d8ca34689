// Reading and writing without ever waiting.
#include "local/shim/session.h"

#include <array>
#include <cerrno>

#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

namespace dynamod::shim {

bool read_available(int fd, const std::function<void(std::string_view)>& take) {
  std::array<char, 16 * 1024> chunk;
  // Bounded, so that one that writes without end does not keep the others waiting.
  for (int round = 0; round < 16; ++round) {
    const ssize_t got = ::read(fd, chunk.data(), chunk.size());
    if (got < 0 && errno == EINTR) continue;
    if (got < 0) return errno == EAGAIN;  // EIO is how a terminal ends
    if (got == 0) return false;
    take({chunk.data(), static_cast<std::size_t>(got)});
  }
  return true;
}

void Program::feed(std::string_view bytes) {
  if (!process_.input.valid() || input_ended_) return;
  waiting_.append(bytes);
  write_waiting();
}

void Program::end_input() {
  input_ended_ = true;
  // A terminal has no end of input but the character that says so.
  if (process_.terminal && process_.input.valid()) waiting_.push_back('\x04');
  write_waiting();
}

void Program::resize(std::int64_t columns, std::int64_t rows) const {
  winsize size{};
  size.ws_col = static_cast<unsigned short>(columns);
  size.ws_row = static_cast<unsigned short>(rows);
  ::ioctl(process_.output.get(), TIOCSWINSZ, &size);
}

void Program::write_waiting() {
  while (has_waiting()) {
    const ssize_t written = ::write(process_.input.get(), waiting_.data(), waiting_.size());
    if (written < 0 && errno == EINTR) continue;
    if (written < 0 && errno == EAGAIN) return;
    if (written < 0) {
      process_.input = {};
      waiting_.clear();
      return;
    }
    waiting_.erase(0, static_cast<std::size_t>(written));
  }
  if (input_ended_) process_.input = {};
}

bool Session::receive(std::vector<Frame>& frames) {
  const bool open =
      read_available(socket_.get(), [this](std::string_view bytes) { reader_.feed(bytes); });
  for (;;) {
    Frame frame;
    const auto whole = reader_.next(frame);
    if (!whole) return false;
    if (!*whole) return open;
    frames.push_back(std::move(frame));
  }
}

void Session::send(FrameKind kind, std::string_view fields) {
  waiting_ += encode_frame(kind, fields);
  if (!write_waiting()) gone = true;
}

bool Session::write_waiting() {
  while (!waiting_.empty()) {
    const ssize_t written =
        ::send(socket_.get(), waiting_.data(), waiting_.size(), MSG_NOSIGNAL | MSG_DONTWAIT);
    if (written < 0 && errno == EINTR) continue;
    if (written < 0) return errno == EAGAIN;
    waiting_.erase(0, static_cast<std::size_t>(written));
  }
  return true;
}

}  // namespace dynamod::shim
