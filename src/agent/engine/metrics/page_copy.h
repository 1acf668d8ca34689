// The copy of an engine's metrics that the agent passes on to scrapers. It leaves out vLLM's
// history of adapters once that is long. Pure.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace dynamod::engine {

class PageCopy {
 public:
  // vLLM renders this much in 25 ms.
  static constexpr std::size_t kHistoryBytesMax = std::size_t{512} << 10;
  static constexpr std::size_t kTextBytesMax = std::size_t{32} << 20;

  void add_line(std::string_view line);

  [[nodiscard]] bool has_long_history() const { return history_bytes_ > kHistoryBytesMax; }

  // Error kTooLarge if the rest of the page is above kTextBytesMax.
  [[nodiscard]] Result<std::string> text() &&;

 private:
  std::string text_;  // without the history
  std::size_t text_bytes_ = 0;
  std::string history_;
  std::size_t history_bytes_ = 0;
  std::size_t history_offset_ = 0;  // in text_
};

// The names of the samples that the metrics of `page` can have, by its TYPE lines, without the
// history.
[[nodiscard]] std::vector<std::string> sample_names_in(std::string_view page);

}  // namespace dynamod::engine
