#include "ui/overview/status_table.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <ranges>
#include <span>
#include <tuple>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/utf8.h"
#include "ui/terminal_text.h"

namespace dynamod::overview {

namespace {

constexpr std::size_t kShortenedNameMin = 19;

// A name's two ends identify it best.
std::string shortened_name(std::string_view name, std::size_t width) {
  if (ui::text_width(name) <= width) return std::string(name);
  const std::size_t half = (width - 3) / 2;
  return fmt::format("{}...{}", cut_utf8(name, half),
                     name.substr(cut_utf8(name, name.size() - half).size()));
}

std::vector<std::string_view> table_lines(std::string_view table) {
  std::vector<std::string_view> lines;
  for (const auto line : std::views::split(table, '\n'))
    lines.emplace_back(line.begin(), line.end());
  return lines;
}

}  // namespace

StatusTable::StatusTable(StatusRow header, std::vector<StatusRow> rows)
    : header_(std::move(header)), rows_(std::move(rows)) {
  header_.ns = "NAMESPACE";
  std::ranges::sort(rows_, {}, [](const StatusRow& row) {
    return std::tie(row.rank, row.ns, row.cells.front());
  });
}

void StatusTable::drop_column(std::string_view title) {
  const auto index = std::ranges::find(header_.cells, title) - header_.cells.begin();
  if (index == std::ssize(header_.cells)) return;
  header_.cells.erase(header_.cells.begin() + index);
  for (StatusRow& row : rows_) row.cells.erase(row.cells.begin() + index);
}

std::string StatusTable::text(std::size_t shown, const TextOptions& options) const {
  if (rows_.empty() || shown == 0) return "";
  // The last row takes no more room than the line that would count it.
  if (shown >= rows_.size() - 1) shown = rows_.size();
  std::string table = fitted(shown, options, SIZE_MAX);
  const std::size_t width =
      std::ranges::max(table_lines(table) | std::views::transform(ui::text_width));
  if (options.columns > 0 && width > options.columns) {
    std::size_t longest = 0;
    for (const StatusRow& row : std::span(rows_).first(shown))
      longest = std::max(longest, ui::text_width(row.cells.front()));
    const std::size_t room = longest - std::min(longest, width - options.columns);
    table = fitted(shown, options, std::max(room, kShortenedNameMin));
  }
  const std::vector<std::string_view> lines = table_lines(table);
  std::string text = fmt::format("\n{}\n", lines.front());
  for (std::size_t i = 0; i < shown; ++i)
    text += fmt::format("{}\n{}{}", lines[i + 1], rows_[i].note, rows_[i].note.empty() ? "" : "\n");
  return text + rest_text(shown);
}

std::string StatusTable::fitted(std::size_t shown, const TextOptions& options,
                                std::size_t name_width) const {
  std::vector<ui::TableRow> table;
  const auto add = [&](const StatusRow& row) {
    ui::TableRow& cells = table.emplace_back(row.cells);
    cells.front() = shortened_name(cells.front(), name_width);
    if (options.ns.empty()) cells.emplace(cells.begin(), row.ns);
    if (options.wide) cells.insert(cells.end(), row.wide_cells.begin(), row.wide_cells.end());
  };
  add(header_);
  for (const StatusRow& row : std::span(rows_).first(shown)) add(row);
  // The table of base models cannot lose its first column.
  const std::string_view base = header_.cells.front() == "BASE MODEL" ? "" : "BASE MODEL";
  return ui::fitted_table(std::move(table), options.columns,
                          {base, "PLACEMENT", "ON DEMAND", "NEEDS", "COPIES", "LAST USED"});
}

std::string StatusTable::rest_text(std::size_t shown) const {
  if (shown == rows_.size()) return "";
  std::map<std::string_view, std::size_t> counts;
  for (const StatusRow& row : std::span(rows_).subspan(shown)) ++counts[row.status];
  std::vector<std::string> parts;
  parts.reserve(counts.size());
  for (const auto& [status, count] : counts) parts.push_back(fmt::format("{} {}", count, status));
  return fmt::format("and {} more ({}); -o wide lists all\n", rows_.size() - shown,
                     fmt::join(parts, ", "));
}

}  // namespace dynamod::overview
