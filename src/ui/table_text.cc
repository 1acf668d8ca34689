// kubectl's widths: three spaces between columns, none after the last.
#include "ui/table_text.h"

#include <algorithm>
#include <vector>

#include "base/document/json_fields.h"

namespace dynamod::cli {

namespace {

constexpr std::size_t kGap = 3;
constexpr std::size_t kCellMin =
    6;  // the narrowest column with its gap, as kubectl's tab writer has it

using Line = std::vector<std::string>;

std::string upper(std::string_view text) {
  std::string out(text);
  std::ranges::transform(out, out.begin(), [](unsigned char c) { return std::toupper(c); });
  return out;
}

std::string cell_text(const json::value& cell) {
  if (const auto* text = cell.if_string()) return std::string(*text);
  return cell.is_null() ? "" : encode_json(cell);
}

void pad(std::string& out, const std::string& cell, std::size_t width) {
  out += cell;
  out.append(std::max(width + kGap, kCellMin) - cell.size(), ' ');
}

}  // namespace

std::string table_text(const json::object& table) {
  std::vector<std::size_t> shown;
  std::vector<Line> lines(1);
  const json::array& columns = array_in(table, "columnDefinitions");
  for (std::size_t i = 0; i < columns.size(); ++i) {
    const json::object& column = columns[i].as_object();
    if (integer_in(column, "priority") > 0) continue;
    shown.push_back(i);
    lines.front().push_back(upper(text_in(column, "name")));
  }
  for (const json::value& row : array_in(table, "rows")) {
    const json::array& cells = array_in(row.as_object(), "cells");
    Line& line = lines.emplace_back();
    for (const std::size_t i : shown) line.push_back(i < cells.size() ? cell_text(cells[i]) : "");
  }
  if (lines.size() == 1) return "";
  std::vector<std::size_t> widths(shown.size());
  for (const Line& line : lines)
    for (std::size_t i = 0; i < line.size(); ++i) widths[i] = std::max(widths[i], line[i].size());
  std::string out;
  for (const Line& line : lines) {
    for (std::size_t i = 0; i + 1 < line.size(); ++i) pad(out, line[i], widths[i]);
    if (!line.empty()) out += line.back();
    out += '\n';
  }
  return out;
}

}  // namespace dynamod::cli
