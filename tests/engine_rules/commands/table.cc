// Prints the conflict rules that hold for a version.
#include <string_view>

#include "base/document/json.h"
#include "print_table.h"
#include "protocol/engines/startup_rules.h"

namespace dynamod::engines {
namespace {

base::json::value conflicts_of(EngineKind engine, EngineVersion version) {
  base::json::array rules;
  for (const ConflictRule& rule : conflict_rules()) {
    if (rule.engine != engine || !rule.versions.contains(version)) continue;
    rules.push_back({{"problem", rule.problem},
                     {"is_checked", rule.evidence != Evidence::kUnchecked},
                     {"stops", rule.effect != ConflictEffect::kLimitsLoading}});
  }
  return rules;
}

}  // namespace
}  // namespace dynamod::engines

int main(int argc, char** argv) {
  return dynamod::engines::print_table(argc, argv, dynamod::engines::conflicts_of);
}
