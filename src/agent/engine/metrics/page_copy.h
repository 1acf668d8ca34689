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

  // Returns the page. Fails with kTooLarge if it exceeds kTextBytesMax without the history.
  [[nodiscard]] Result<std::string> text() &&;

 private:
  std::string text_;  // It excludes the history.
  std::size_t text_bytes_ = 0;
  std::string history_;
  std::size_t history_bytes_ = 0;
  std::size_t history_offset_ = 0;  // The history belongs at this offset in text_.
};

// Returns the sample names that the TYPE lines of `page` imply, except that of the adapter history.
// A filter with these names asks the engine for everything else.
[[nodiscard]] std::vector<std::string> sample_names_in(std::string_view page);

}  // namespace dynamod::engine
