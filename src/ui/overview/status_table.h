// A table of `status`, which shows its worst rows first and counts those that it leaves out.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "ui/overview/status_text.h"
#include "ui/plugin/output_text.h"

namespace dynamod::overview {

struct StatusRow {
  std::string_view ns = {};
  int rank = 0;             // the worst is lowest
  std::string status = {};  // Rows that are left out are counted under this status.
  ui::TableRow cells = {};
  ui::TableRow wide_cells = {};
  std::string note = {};  // If it is not empty, it is a line below the row.
};

class StatusTable {
 public:
  // `header` has the titles in place of cells.
  StatusTable(StatusRow header, std::vector<StatusRow> rows);

  // Removes the column with this title.
  void drop_column(std::string_view title);

  // Returns an empty line and the first `shown` rows, or "" if there are none to show. To fit into
  // `options.columns`, it leaves out columns, and then shortens the names.
  [[nodiscard]] std::string text(std::size_t shown, const TextOptions& options) const;

 private:
  [[nodiscard]] std::string fitted(std::size_t shown, const TextOptions& options,
                                   std::size_t name_width) const;
  [[nodiscard]] std::string rest_text(std::size_t shown) const;

  StatusRow header_;
  std::vector<StatusRow> rows_;
};

}  // namespace dynamod::overview
