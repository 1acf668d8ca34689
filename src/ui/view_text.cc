// The lines of the view.
#include "ui/view_text.h"

#include <algorithm>

#include <fmt/format.h>

namespace dynamod::cli {

namespace {

struct Row {
  const ObjectWatch::Key* key = nullptr;
  const WatchedObject* object = nullptr;
  std::string name = {};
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

std::string line_of(const Row& row, std::size_t name_width, SteadyTime now) {
  const ObjectState& state = row.object->state;
  std::string line =
      fmt::format("  {}  {:<{}}  {}", mark_of(state.progress), row.name, name_width, state.text);
  if (state.progress == Progress::kReady) return line;
  const auto waited = std::chrono::duration_cast<std::chrono::seconds>(now - row.object->since);
  if (waited.count() > 0) line += fmt::format(" ({} s)", waited.count());
  return line;
}

// Bytes are cut where a character begins.
std::string cut(std::string line, std::size_t columns) {
  if (line.size() <= columns) return line;
  std::size_t end = columns;
  while (end > 0 && (static_cast<unsigned char>(line[end]) & 0xC0U) == 0x80U) --end;
  line.resize(end);
  return line;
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
        rows.push_back({&key, &object, object_name(key, own_namespace)});
  };
  gather(false);
  gather(true);
  std::size_t left_out = 0;
  if (rows.size() > size.rows) {
    const std::size_t kept = size.rows > 0 ? size.rows - 1 : 0;
    left_out = rows.size() - kept;
    rows.resize(kept);
  }
  std::size_t width = 0;
  for (const Row& row : rows) width = std::max(width, row.name.size());
  std::vector<std::string> lines;
  for (const Row& row : rows) lines.push_back(cut(line_of(row, width, now), size.columns));
  if (left_out > 0) lines.push_back(cut(fmt::format("  and {} more", left_out), size.columns));
  return lines;
}

}  // namespace dynamod::cli
