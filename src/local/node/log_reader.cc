// Lines of log files, filtered and followed.
#include "local/node/log_reader.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "local/shim/log_file.h"

namespace dynamod::node {

namespace {

constexpr std::size_t kStep = std::size_t{64} << 10;
constexpr Duration kFollowPeriod = std::chrono::milliseconds(100);  // files tell nobody of changes

}  // namespace

PodLogReader::PodLogReader(Folders& folders, Clock& clock, Source source,
                           const kube::LogQuery& query)
    : folders_(folders), clock_(clock), source_(std::move(source)), query_(query) {
  if (query_.since) since_ = shim::format_log_time(query_.since->time_since_epoch().count());
  const auto files = numbers();
  if (!files.empty()) number_ = files.front();
  if (query_.tail_lines) find_tail(*query_.tail_lines);
}

std::string PodLogReader::path(std::int64_t number) const {
  return source_.folder + "/" + source_.prefix + "." + std::to_string(number);
}

std::vector<std::int64_t> PodLogReader::numbers() const {
  std::vector<std::int64_t> found;
  const auto names = folders_.list(source_.folder);
  if (!names) return found;
  for (const std::string& name : *names) {
    if (!name.starts_with(source_.prefix + ".")) continue;
    std::int64_t number = 0;
    const char* const end = name.data() + name.size();
    const auto read = std::from_chars(name.data() + source_.prefix.size() + 1, end, number);
    if (read.ec == std::errc() && read.ptr == end) found.push_back(number);
  }
  std::ranges::sort(found);
  return found;
}

// Counts line ends backwards, from the end of the last file.
void PodLogReader::find_tail(std::int64_t lines) {
  const auto files = numbers();
  for (auto file = files.rbegin(); file != files.rend(); ++file) {
    const auto status = folders_.status(path(*file));
    std::uint64_t end = status ? status->size_bytes : 0;
    while (end > 0) {
      const std::uint64_t start = end > kStep ? end - kStep : 0;
      const std::string piece = folders_.read_at(path(*file), start, end - start).value_or("");
      for (std::size_t i = piece.size(); i > 0; --i) {
        if (piece[i - 1] != '\n' || lines-- > 0) continue;
        number_ = *file;
        offset_ = start + i;
        return;
      }
      end = start;
    }
  }
}

bool PodLogReader::next_file() {
  const auto files = numbers();
  const auto next = std::ranges::upper_bound(files, number_);
  if (next == files.end()) return false;
  number_ = *next;
  offset_ = 0;
  return true;
}

std::optional<std::string> PodLogReader::next_piece() {
  while (!over_) {
    const auto piece = folders_.read_at(path(number_), offset_, kStep);
    if (piece && !piece->empty()) {
      offset_ += piece->size();
      std::string out;
      take(*piece, out);
      if (!out.empty()) return out;
    } else if (!next_file()) {
      break;
    }
  }
  return std::nullopt;
}

Async<std::optional<std::string>> PodLogReader::next() {
  bool all_was_written = false;
  while (!over_) {
    auto piece = next_piece();
    if (piece) co_return piece;
    if (all_was_written || !query_.follow) over_ = true;
    all_was_written = source_.ended();
    if (!all_was_written && !over_) co_await clock_.sleep_for(kFollowPeriod);
  }
  co_return std::nullopt;
}

std::string PodLogReader::rest() {
  std::string all;
  while (auto piece = next_piece()) all += *piece;
  return all;
}

void PodLogReader::take(std::string_view bytes, std::string& out) {
  while (!bytes.empty() && !over_) {
    const auto end = bytes.find('\n');
    if (end == std::string_view::npos) {
      begun_.append(bytes);
      return;
    }
    begun_.append(bytes.substr(0, end));
    bytes.remove_prefix(end + 1);
    take_line(begun_, out);
    begun_.clear();
  }
}

// "<time> <stream> <F or P> <text>"
void PodLogReader::take_line(std::string_view line, std::string& out) {
  const auto time = line.substr(0, line.find(' '));
  const auto stream_at = time.size() + 1;
  const auto tag_at = line.find(' ', std::min(stream_at, line.size()));
  if (tag_at == std::string_view::npos || tag_at + 3 > line.size()) return;
  if (!since_.empty() && time < since_) return;
  const bool whole = line[tag_at + 1] == 'F';
  std::string text;
  if (query_.timestamps && !in_a_line_) text.append(time).append(" ");
  text.append(line.substr(tag_at + 3));
  if (whole) text += '\n';
  in_a_line_ = !whole;
  if (query_.limit_bytes) {
    const std::int64_t room = *query_.limit_bytes - given_bytes_;
    if (std::cmp_greater_equal(text.size(), room)) {
      text.resize(static_cast<std::size_t>(std::max<std::int64_t>(room, 0)));
      over_ = true;
    }
  }
  given_bytes_ += static_cast<std::int64_t>(text.size());
  out += text;
}

}  // namespace dynamod::node
