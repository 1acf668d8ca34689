// The lines of the view.
#include "ui/view_text.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/text/ascii.h"
#include "base/text/utf8.h"
#include "ui/terminal_text.h"

namespace dynamod::cli {

namespace {

constexpr std::string_view kReasonIndent = "        ";
constexpr std::size_t kReasonLinesMax = 4;
constexpr std::size_t kReasonLinesMin = 2;  // a model's reason follows a count and a pod's name
constexpr std::size_t kMarkColumns = 8;     // the mark, and the gaps around it and after the name

struct Row {
  Progress progress = Progress::kReady;
  std::string name = {};
  std::string text = {};
  std::string waited = {};  // " (12 s)"
};

std::string_view mark_of(Progress progress) {
  switch (progress) {
    case Progress::kReady:
      return "ok";
    case Progress::kWaiting:
      return "..";
    case Progress::kFailed:
      return "!!";
  }
  return "";
}

Row row_of(std::string name, const WatchedObject& object, SteadyTime now) {
  Row row{object.state.progress, std::move(name), ui::terminal_text(object.state.text)};
  std::ranges::replace_if(row.text, [](char c) { return c == '\n' || c == '\t'; }, ' ');
  const auto waited = std::chrono::duration_cast<std::chrono::seconds>(now - object.since);
  if (row.progress != Progress::kReady && waited.count() > 0)
    row.waited = fmt::format(" ({} s)", waited.count());
  return row;
}

// No character is wider than its number of bytes, so counting bytes never wraps a line.
std::string cut(std::string_view line, std::size_t columns) {
  return std::string(cut_utf8(line, columns));
}

// The widest name column that leaves room for every text that can stand beside its name.
std::size_t name_width(const std::vector<Row>& rows, std::size_t columns) {
  std::size_t widest = 0;
  std::size_t room = columns;
  for (const Row& row : rows) {
    const std::size_t rest = kMarkColumns + row.text.size() + row.waited.size();
    if (row.text.empty() || rest + row.name.size() > columns) continue;
    widest = std::max(widest, row.name.size());
    room = std::min(room, columns - rest);
  }
  return std::min(widest, room);
}

void append_wrapped(std::vector<std::string>& lines, std::string_view text, std::size_t columns,
                    std::size_t lines_max) {
  constexpr std::string_view kMore = " ...";
  if (columns <= kReasonIndent.size() + 2 * kMore.size()) return;
  for (std::size_t left = lines_max; left > 0 && !text.empty(); --left) {
    const std::size_t width = columns - kReasonIndent.size();
    const bool is_cut = left == 1 && text.size() > width;
    std::string_view part = cut_utf8(text, is_cut ? width - kMore.size() : width);
    if (part.size() < text.size() && text[part.size()] != ' ')
      part = part.substr(0, part.rfind(' '));
    lines.push_back(fmt::format("{}{}{}", kReasonIndent, part, is_cut ? kMore : ""));
    text = trimmed(text.substr(part.size()));
  }
}

std::vector<std::string> lines_of(const Row& row, std::size_t width, std::size_t columns,
                                  std::size_t reason_lines) {
  const std::string head = fmt::format("  {}  {}", mark_of(row.progress), row.name);
  if (row.text.empty()) return {cut(head + row.waited, columns)};
  const std::string whole = fmt::format("  {}  {:<{}}  {}{}", mark_of(row.progress), row.name,
                                        width, row.text, row.waited);
  if (whole.size() <= columns || row.progress == Progress::kReady || reason_lines == 0)
    return {cut(whole, columns)};
  std::vector<std::string> lines{cut(head + row.waited, columns)};
  append_wrapped(lines, row.text, columns, reason_lines);
  return lines;
}

// As many lines for each reason as let all objects that are not ready be seen.
std::size_t reason_lines_for(const std::vector<Row>& rows, std::size_t width, ViewSize size) {
  if (size.rows < kReasonLinesMin + 2) return 0;
  for (std::size_t lines = kReasonLinesMax; lines > kReasonLinesMin; --lines) {
    std::size_t needed = 1;  // the count of the others
    for (const Row& row : rows) {
      if (row.progress != Progress::kReady)
        needed += lines_of(row, width, size.columns, lines).size();
    }
    if (needed <= size.rows) return lines;
  }
  return kReasonLinesMin;
}

}  // namespace

std::string object_name(const ObjectWatch::Key& key, const std::string& own_namespace) {
  std::string name = key.first + "/" + key.second.name;
  std::ranges::transform(name.begin(), name.begin() + static_cast<std::ptrdiff_t>(key.first.size()),
                         name.begin(), [](unsigned char c) { return std::tolower(c); });
  if (!key.second.ns.empty() && key.second.ns != own_namespace) name += " in " + key.second.ns;
  return name;
}

std::vector<std::string> view_lines(const ObjectWatch::Objects& objects,
                                    const std::string& own_namespace, SteadyTime now,
                                    ViewSize size) {
  std::vector<Row> rows;
  const auto gather = [&](bool ready) {
    for (const auto& [key, object] : objects)
      if ((object.state.progress == Progress::kReady) == ready)
        rows.push_back(row_of(object_name(key, own_namespace), object, now));
  };
  gather(false);
  gather(true);
  const std::size_t width = name_width(rows, size.columns);
  const std::size_t reason_lines = reason_lines_for(rows, width, size);
  std::vector<std::string> lines;
  for (std::size_t i = 0; i < rows.size(); ++i) {
    const std::vector<std::string> more = lines_of(rows[i], width, size.columns, reason_lines);
    const std::size_t reserved = i + 1 < rows.size() ? 1 : 0;
    if (lines.size() + more.size() + reserved > size.rows) {
      lines.push_back(cut(fmt::format("  and {} more", rows.size() - i), size.columns));
      break;
    }
    lines.insert(lines.end(), more.begin(), more.end());
  }
  return lines;
}

}  // namespace dynamod::cli
