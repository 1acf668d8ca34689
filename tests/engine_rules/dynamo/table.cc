// Prints what a version of Dynamo does. `router CONTAINER` instead prints whether a frontend with
// that container, given as JSON, cannot have DYN_LORA_ENABLED. `answer BODY` prints what we read in
// a frontend's answer, `path NAME` where we ask for a name's workers, and `workers BODY` the
// prefill and other workers that we count in each namespace, or null.
#include <string_view>

#include <fmt/format.h>

#include "base/document/json.h"
#include "print_table.h"
#include "protocol/engines/dynamo_runtime.h"
#include "protocol/worker/frontend_api.h"

namespace dynamod::engines {
namespace {

base::json::value rules_of(EngineKind kind, EngineVersion version) {
  return {{"routes_to_holders", has_behavior(kind, version, Behavior::kRoutesToHolders)},
          {"passes_salt", has_behavior(kind, version, Behavior::kPassesSalt)},
          {"sglang_takes_salt", has_behavior(kind, version, Behavior::kSglangTakesSalt)},
          {"checks_health", has_behavior(kind, version, Behavior::kChecksHealth)},
          {"limits_prefix", has_behavior(kind, version, Behavior::kLimitsPrefix)},
          {"refuses_unknown_names", has_behavior(kind, version, Behavior::kRefusesUnknownNames)},
          {"refuses_unknown_pins", has_behavior(kind, version, Behavior::kRefusesUnknownPins)},
          {"rejects_other_cards", has_behavior(kind, version, Behavior::kRejectsOtherCards)},
          {"may_forget_holders", has_behavior(kind, version, Behavior::kMayForgetHolders)},
          {"hosts_metadata", has_behavior(kind, version, Behavior::kHostsMetadata)},
          {"is_known", !is_newer_than_known(kind, version)}};
}

int print_router(std::string_view container) {
  const auto fields = base::decode_json(container);
  if (!fields || !fields->is_object()) return 2;
  fmt::print("{}\n", read_router_settings(fields->get_object()).refuses_lora());
  return 0;
}

int print_answer(std::string_view body) {
  const base::json::value read{
      {"says_not_ready", worker::says_not_ready(body)},
      {"instances", base::json::value_from(worker::answering_instances(body))}};
  fmt::print("{}\n", base::encode_json(read));
  return 0;
}

int print_path(std::string_view name) {
  fmt::print("{}\n", base::encode_json(base::json::value_from(worker::readiness_path(name))));
  return 0;
}

int print_workers(std::string_view body) {
  base::json::value read;
  if (const auto counted = worker::parse_counted_workers(body)) {
    base::json::object& namespaces = read.emplace_object();
    for (const auto& [name, counts] : *counted) {
      namespaces[name] = base::json::array{counts.prefill, counts.others};
    }
  }
  fmt::print("{}\n", base::encode_json(read));
  return 0;
}

}  // namespace
}  // namespace dynamod::engines

int main(int argc, char** argv) {
  namespace engines = dynamod::engines;
  if (argc == 3 && std::string_view(argv[1]) == "router") return engines::print_router(argv[2]);
  if (argc == 3 && std::string_view(argv[1]) == "answer") return engines::print_answer(argv[2]);
  if (argc == 3 && std::string_view(argv[1]) == "path") return engines::print_path(argv[2]);
  if (argc == 3 && std::string_view(argv[1]) == "workers") return engines::print_workers(argv[2]);
  return engines::print_table(argc, argv, engines::rules_of);
}
