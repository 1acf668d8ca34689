// Prints the rules for slots.
#include <utility>

#include "base/document/json.h"
#include "print_table.h"
#include "protocol/engines/engine_traits.h"
#include "protocol/engines/engine_version.h"
#include "protocol/engines/slot_rules.h"

namespace dynamod::engines {
namespace {

json::value slot_table(EngineKind engine, EngineVersion version) {
  using enum SlotTrait;
  const SlotRules rules(engine, version);
  json::object table{{"hostFlag", rules.flags().host},
                     {"batchFlag", rules.flags().batch},
                     {"batchDefault", rules.flags().batch_default},
                     {"hasTargetFlag", rules.has(kHasTargetFlag)}};
  json::array traits;
  for (int trait = 0; trait <= std::to_underlying(kPadsStacks); ++trait) {
    // That boundary is checked in the syntax tree, which saves starting two more releases.
    if (trait == std::to_underlying(kRepeatsAliases)) continue;
    if (rules.has(static_cast<SlotTrait>(trait))) traits.emplace_back(trait);
  }
  table["traits"] = std::move(traits);
  return table;
}

}  // namespace
}  // namespace dynamod::engines

int main(int argc, char** argv) {
  return dynamod::engines::print_table(argc, argv, dynamod::engines::slot_table);
}
