// Ranks each line, and keeps the last one of the highest rank.
#include "protocol/lora/log_excerpt.h"

#include <algorithm>
#include <cstdint>
#include <initializer_list>
#include <utility>
#include <vector>

#include "base/text/ascii.h"
#include "protocol/lora/worker_text.h"

namespace dynamod::lora {

namespace {

constexpr std::size_t kLogTailBytes = std::size_t{16} << 10;  // a kubelet keeps at most 4 KiB
constexpr std::size_t kCauseSearchBytes = std::size_t{256} << 10;
constexpr char kEscape = '\x1b';

enum class LineRank : std::uint8_t { kOther, kConsequence, kError, kException };

// `rest` starts after ESC. The forms are those of ECMA-48.
void skip_escape_sequence(std::string_view& rest) {
  const auto skip_while = [&](char low, char high) {
    while (!rest.empty() && rest.front() >= low && rest.front() <= high) rest.remove_prefix(1);
  };
  if (rest.starts_with(']')) {  // a title or a link, up to BEL or ESC
    rest.remove_prefix(std::min(rest.find_first_of("\a\x1b\n"), rest.size()));
    if (rest.starts_with('\a')) rest.remove_prefix(1);
    return;
  }
  if (rest.starts_with('[')) {
    rest.remove_prefix(1);
    skip_while('0', '?');
  }
  skip_while(' ', '/');
  if (!rest.empty() && rest.front() >= '0' && rest.front() <= '~') rest.remove_prefix(1);
}

// Non-empty lines. Progress bars end theirs with a carriage return.
std::vector<std::string> plain_lines(std::string_view log) {
  std::vector<std::string> lines;
  std::string line;
  while (!log.empty()) {
    const char c = log.front();
    log.remove_prefix(1);
    const bool is_break = c == '\n' || c == '\r';
    if (c == kEscape)
      skip_escape_sequence(log);
    else if (!is_break)
      line += c;
    if (!is_break && !log.empty()) continue;
    if (!trimmed(line).empty()) lines.emplace_back(trimmed(line));
    line.clear();
  }
  return lines;
}

bool contains_any(std::string_view line, std::initializer_list<std::string_view> parts) {
  return std::ranges::any_of(parts, [&](std::string_view part) { return line.contains(part); });
}

LineRank rank_line(std::string_view line) {
  // Warnings and the frames of a traceback often mention errors. An exception's own text may name
  // a log level, as NCCL's does.
  const std::string_view head = line.substr(0, line.find("Error: "));
  if (contains_any(head, {"Warning: ", "WARN", "INFO", "DEBUG", "File \"", " raise ", "except "}) ||
      line.starts_with("raise "))
    return LineRank::kOther;
  if (contains_any(line, {"See root cause above", "CancelledError", "SystemExit", "EngineDeadError",
                          "Received sigquit", "See stack trace for root cause"}))
    return LineRank::kConsequence;
  if (contains_any(line, {"Error: ", "Exception: ", "panicked at", "panic: "}) ||
      line.ends_with("Error"))
    return LineRank::kException;
  const bool is_error = contains_any(lower(line), {"error", "fatal", "failed", "not found",
                                                   "no such file", "no module named", "denied"});
  return is_error ? LineRank::kError : LineRank::kOther;
}

std::vector<std::string> last_lines(std::string_view log, std::size_t size_bytes_max) {
  return plain_lines(log.substr(log.size() - std::min(log.size(), size_bytes_max)));
}

std::pair<std::string, LineRank> best_line(const std::vector<std::string>& lines) {
  std::string best;
  LineRank best_rank = LineRank::kOther;
  bool in_cleanup = false;  // Python prints the exceptions of destructors when it exits
  for (std::size_t i = 0; i < lines.size(); ++i) {
    in_cleanup = in_cleanup || lines[i].contains("Exception ignored ");
    LineRank rank = rank_line(lines[i]);
    // dynamod prints this hint after an error in its flags.
    if (i + 1 < lines.size() && lines[i + 1].starts_with("Run with --help"))
      rank = LineRank::kError;
    if (in_cleanup && rank == LineRank::kException) {
      rank = LineRank::kConsequence;
      in_cleanup = false;
    }
    if (rank < best_rank || (in_cleanup && best_rank != LineRank::kOther)) continue;
    best_rank = rank;
    best = lines[i];
    // Rust and Pydantic print the message on the next line.
    if (contains_any(best, {"panicked at", "validation error for"}) && i + 1 < lines.size())
      best += " " + lines[i + 1];
  }
  return {best, best_rank};
}

}  // namespace

std::string cause_before(std::string_view tail, std::string_view log) {
  const std::vector<std::string> end = last_lines(tail, kLogTailBytes);
  const bool refers_back = std::ranges::any_of(
      end, [](const std::string& line) { return rank_line(line) == LineRank::kConsequence; });
  if (!refers_back || best_line(end).second == LineRank::kException) return "";
  const auto [cause, rank] = best_line(last_lines(log, kCauseSearchBytes));
  return rank == LineRank::kException ? worker_text(cause) : "";
}

std::string log_excerpt(std::string_view message) {
  const std::vector<std::string> lines = last_lines(message, kLogTailBytes);
  const auto [best, best_rank] = best_line(lines);
  const bool is_guess = best_rank == LineRank::kOther && lines.size() > 1;
  return worker_text(is_guess ? best + " (last log line)" : best);
}

}  // namespace dynamod::lora
