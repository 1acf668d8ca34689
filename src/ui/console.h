// Standard output and signals for commands that run to an end.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/system/process_doors.h"
#include "base/text/size.h"

namespace dynamod::cli {

// Writes and flushes. Error kUnavailable if standard output does not take it.
[[nodiscard]] Result<> write_output(std::string_view text);

// The following four print text for people. They escape control characters. On a terminal, they
// also break long lines as ui::wrapped_lines() does.
[[nodiscard]] Result<> write_text(std::string_view text);
// For progress and notes, whose loss is no reason to fail.
void print_line(std::string_view line);
// These two print to standard error.
void print_note(std::string_view line);
void print_warning(std::string_view text);

// All of standard input. Errors: kTooLarge over `size_bytes_max`, kUnavailable.
[[nodiscard]] Result<std::string> read_standard_input(std::size_t size_bytes_max);

using base::size_text;

// Runs `work` on the loop of `doors`. SIGINT or SIGTERM cancels it: error kCancelled.
[[nodiscard]] Result<> run_until_signal(ProcessDoors& doors, Async<> work);

}  // namespace dynamod::cli
