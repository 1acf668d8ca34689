// What became of the engines that plan_engine_start() has fitted, for `demo` and `serve`. Pure.
#pragma once

#include <string>
#include <string_view>

#include "ui/object_watch.h"

namespace dynamod::cli {

// Returns the error with which the node holds back an engine, or "" if it holds back none.
[[nodiscard]] std::string engine_refusal_in(const ObjectWatch::Objects& objects);

// Returns a line for the user if vLLM's `log` says that it has shortened the context, or else "".
[[nodiscard]] std::string short_context_line(std::string_view log);

}  // namespace dynamod::cli
