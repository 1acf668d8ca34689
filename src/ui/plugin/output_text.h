// Tables and documents in the forms that kubectl prints.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>
#include <vector>

#include "base/document/json.h"

namespace dynamod::ui {

enum class OutputFormat : std::uint8_t { kText, kWide, kJson, kYaml };

using TableRow = std::vector<std::string>;

// "-" for an empty cell.
[[nodiscard]] std::string or_dash(std::string text);
// "sha256:" and the first twelve digits.
[[nodiscard]] std::string short_digest(const std::string& digest);

// Aligned columns, three spaces apart. Cells are escaped for a terminal, and rows may differ in
// length.
[[nodiscard]] std::string aligned_table(std::vector<TableRow> rows);

// Leaves out the columns with the titles in `optional`, in that order, until the table is narrower
// than `columns`, which is 0 for no limit. The first row has the titles.
[[nodiscard]] std::string fitted_table(std::vector<TableRow> rows, std::size_t columns,
                                       std::initializer_list<std::string_view> optional);

// YAML for kYaml; otherwise JSON, indented by four spaces. Safe to print; ends with a newline.
[[nodiscard]] std::string document_text(const json::value& document, OutputFormat format);

}  // namespace dynamod::ui
