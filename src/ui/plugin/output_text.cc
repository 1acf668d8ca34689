#include "ui/plugin/output_text.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include <fmt/format.h>

#include "base/document/yaml.h"
#include "ui/terminal_text.h"

namespace dynamod::ui {

namespace {

constexpr std::size_t kColumnGap = 3;
constexpr std::size_t kColumnWidthMin = 6;  // It includes the gap, as in kubectl.

void append_indented(std::string& out, const json::value& value, const std::string& margin) {
  const std::string inner = margin + "    ";
  std::string_view separator = "\n";
  if (const auto* object = value.if_object(); object != nullptr && !object->empty()) {
    out += '{';
    for (const auto& member : *object) {
      out.append(separator).append(inner).append(encode_json(json::string(member.key())) + ": ");
      append_indented(out, member.value(), inner);
      separator = ",\n";
    }
    out += "\n" + margin + "}";
  } else if (const auto* array = value.if_array(); array != nullptr && !array->empty()) {
    out += '[';
    for (const json::value& item : *array) {
      append_indented(out.append(separator).append(inner), item, inner);
      separator = ",\n";
    }
    out += "\n" + margin + "]";
  } else {
    out += encode_json(value);
  }
}

}  // namespace

std::string or_dash(std::string text) {
  return text.empty() ? "-" : std::move(text);
}

std::string short_digest(const std::string& digest) {
  constexpr std::size_t kDigits = 12;
  return digest.substr(0, std::string_view("sha256:").size() + kDigits);
}

std::string aligned_table(std::vector<TableRow> rows) {
  std::vector<std::size_t> widths;
  for (TableRow& row : rows) {
    widths.resize(std::max(widths.size(), row.size()), kColumnWidthMin);
    for (std::size_t i = 0; i < row.size(); ++i) {
      row[i] = terminal_line(row[i]);
      widths[i] = std::max(widths[i], text_width(row[i]) + kColumnGap);
    }
  }
  std::string out;
  for (const TableRow& row : rows) {
    for (std::size_t i = 0; i + 1 < row.size(); ++i)
      out.append(row[i]).append(widths[i] - text_width(row[i]), ' ');
    out += row.empty() ? "\n" : row.back() + "\n";
  }
  return out;
}

std::string fitted_table(std::vector<TableRow> rows, std::size_t columns,
                         std::initializer_list<std::string_view> optional) {
  std::string text = aligned_table(rows);
  const auto fits = [columns](const auto& line) { return columns == 0 || line.size() < columns; };
  for (const std::string_view title : optional) {
    if (std::ranges::all_of(std::views::split(text, '\n'), fits)) break;
    const auto index = std::ranges::find(rows.front(), title) - rows.front().begin();
    for (TableRow& row : rows) {
      if (index < std::ssize(row)) row.erase(row.begin() + index);
    }
    text = aligned_table(rows);
  }
  return text;
}

std::string document_text(const json::value& document, OutputFormat format) {
  if (format == OutputFormat::kYaml) return encode_yaml(document);
  std::string out;
  append_indented(out, document, "");
  return terminal_json(out) + "\n";
}

}  // namespace dynamod::ui
