// Writing to standard output, and cancelling work on a signal.
#include "ui/console.h"

#include <array>
#include <cerrno>
#include <cstdio>
#include <memory>
#include <string>
#include <system_error>
#include <utility>

#include <fmt/format.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include "base/interruptible.h"
#include "base/task_group.h"
#include "ui/terminal_text.h"

namespace dynamod::cli {

namespace {

// The width stays 0 unless the file is a terminal.
std::string text_for(int file, std::string_view text) {
  winsize size{};
  (void)::ioctl(file, TIOCGWINSZ, &size);
  return ui::wrapped_lines(ui::terminal_text(text), size.ws_col);
}

Async<> interrupt_on_signal(StopSignal* signal, std::shared_ptr<Interruption> interruption) {
  co_await signal->wait();
  interruption->interrupt();
  co_return Result<>();
}

Async<> run_interruptibly(ProcessDoors* doors, Async<> work) {
  const auto interruption = std::make_shared<Interruption>();
  TaskGroup tasks(doors->executor);
  tasks.spawn("wait for a stop signal", interrupt_on_signal(doors->stop.get(), interruption));
  std::optional<Result<>> result = co_await interruptible<void>(interruption, std::move(work));
  co_await tasks.stop();
  if (result) co_return *std::move(result);
  co_return fail(Error::Kind::kCancelled, "interrupted");
}

}  // namespace

Result<> write_output(std::string_view text) {
  if (std::fwrite(text.data(), 1, text.size(), stdout) == text.size() && std::fflush(stdout) == 0)
    return {};
  return fail(Error::Kind::kUnavailable, "cannot write to standard output");
}

Result<> write_text(std::string_view text) {
  return write_output(text_for(STDOUT_FILENO, text));
}

void print_line(std::string_view line) {
  (void)write_text(std::string(line) + "\n");
}

void print_note(std::string_view line) {
  std::fprintf(stderr, "%s\n", text_for(STDERR_FILENO, line).c_str());
}

void print_warning(std::string_view text) {
  print_note(fmt::format("warning: {}", text));
}

// Not through /dev/stdin, which cannot be opened if it is a socket or another user's pipe.
Result<std::string> read_standard_input(std::size_t size_bytes_max) {
  std::string text;
  std::array<char, BUFSIZ> chunk{};
  while (const std::size_t count = std::fread(chunk.data(), 1, chunk.size(), stdin)) {
    text.append(chunk.data(), count);
    if (text.size() > size_bytes_max)
      return fail(Error::Kind::kTooLarge, fmt::format("larger than {} bytes", size_bytes_max));
  }
  if (std::ferror(stdin) == 0) return text;
  if (errno == EINTR) return fail(Error::Kind::kCancelled, "interrupted");
  return fail(Error::Kind::kUnavailable, std::generic_category().message(errno));
}

Result<> run_until_signal(ProcessDoors& doors, Async<> work) {
  return run_to_end(doors, run_interruptibly(&doors, std::move(work)));
}

}  // namespace dynamod::cli
