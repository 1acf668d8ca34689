// The main function of the programs that print one topic of the table of engines.
#pragma once

#include <optional>
#include <span>

#include <fmt/format.h>

#include "base/document/json.h"
#include "protocol/engines/engine_traits.h"
#include "protocol/engines/engine_version.h"

namespace dynamod::engines {

// The arguments are ENGINE VERSION. The rules must not contain the version itself, because the
// tests compare them between versions to find where they change.
inline int print_table(int argc, char** argv,
                       base::json::value (*rules)(EngineKind, EngineVersion)) {
  const std::span arguments(argv, static_cast<std::size_t>(argc));
  const EngineTraits* engine = argc == 3 ? find_engine(arguments[1]) : nullptr;
  const std::optional<EngineVersion> version =
      engine != nullptr ? parse_engine_version(arguments[2]) : std::nullopt;
  if (!version) {
    fmt::print(stderr, "usage: {} ENGINE VERSION\n", arguments[0]);
    return 2;
  }
  fmt::print("{}\n", base::encode_json(rules(engine->kind, *version)));
  return 0;
}

}  // namespace dynamod::engines
