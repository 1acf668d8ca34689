#include "cli/plugin/typed_prompt.h"

#include <array>
#include <cerrno>
#include <chrono>
#include <cstddef>
#include <cstdio>
#include <optional>
#include <string>

#include <sys/poll.h>
#include <unistd.h>

#include "base/async.h"
#include "base/system/clock.h"
#include "base/text/ascii.h"

namespace dynamod::plugin {

namespace {

// The lines of a paste arrive within this time of each other.
constexpr Duration kTypingPeriod = std::chrono::milliseconds(30);

// Ends the line of a marker that got no prompt, after Ctrl-D and also after a signal.
struct PromptMarker {
  PromptMarker() { std::fputs(">>> ", stderr); }

  PromptMarker(const PromptMarker&) = delete;
  PromptMarker& operator=(const PromptMarker&) = delete;

  ~PromptMarker() {
    if (!is_answered) std::fputs("\n", stderr);
  }

  bool is_answered = false;
};

bool has_typed_input() {
  // After Ctrl-Z and `bg`, the input belongs to the shell.
  const auto foreground = ::tcgetpgrp(STDIN_FILENO);
  pollfd input{.fd = STDIN_FILENO, .events = POLLIN, .revents = 0};
  return (foreground <= 0 || foreground == ::getpgrp()) && ::poll(&input, 1, 0) == 1;
}

// Returns nothing at the end of the input.
Task<std::optional<std::string>> read_typed_lines(Clock* clock) {
  std::string text;
  std::array<char, BUFSIZ> chunk{};
  while (!text.ends_with('\n') || has_typed_input()) {
    if (has_typed_input()) {
      const auto count = ::read(STDIN_FILENO, chunk.data(), chunk.size());
      if (count < 0 && (errno == EINTR || errno == EAGAIN)) continue;
      if (count <= 0) co_return text.empty() ? std::nullopt : std::optional(text);
      text.append(chunk.data(), static_cast<std::size_t>(count));
      if (has_typed_input()) continue;
    }
    co_await clock->sleep_for(kTypingPeriod);
  }
  co_return text;
}

}  // namespace

bool is_input_a_terminal() {
  return ::isatty(STDIN_FILENO) == 1;
}

Task<std::optional<std::string>> read_typed_prompt(Clock* clock) {
  while (true) {
    PromptMarker marker;
    const std::optional<std::string> text = co_await read_typed_lines(clock);
    if (!text) co_return std::nullopt;
    marker.is_answered = text->ends_with('\n');
    if (!trimmed(*text).empty()) co_return std::string(trimmed(*text));
  }
}

}  // namespace dynamod::plugin
